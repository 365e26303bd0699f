/**
 * Backups in S3, through the AWS SDK. The engine finds {@link io.coppice.s3.AwsS3Provider} on the
 * class path.
 *
 * <p>Internal package.
 */
package io.coppice.s3;
