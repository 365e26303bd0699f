"""Checks the files that .ci/release has written. gpg must know the public key.

    release-contents.py DIRECTORY NAMESPACE VERSION LICENSE
"""
import hashlib
import json
import subprocess
import sys
from pathlib import Path
from xml.etree import ElementTree
from zipfile import ZipFile

directory, namespace, version, licence = Path(sys.argv[1]), sys.argv[2], sys.argv[3], Path(sys.argv[4]).read_bytes()
repository = directory / "repository"
group = repository / namespace.replace(".", "/")
MAVEN = {"": "http://maven.apache.org/POM/4.0.0"}
problems = []


def expect(holds, problem):
    if not holds:
        problems.append(problem)


def file(artifact, suffix):
    return group / artifact / version / f"{artifact}-{version}{suffix}"


def values(artifact, path):
    return [element.text for element in ElementTree.parse(file(artifact, ".pom")).findall(path, MAVEN)]


def libraries(artifact):
    sbom = json.loads(file(artifact, "-cyclonedx.json").read_bytes())
    expect(sbom["metadata"]["component"]["name"] == artifact, f"{artifact} has the SBOM of another artifact")
    return {component["name"] for component in sbom.get("components", []) if component.get("scope") != "optional"}


def check_pom(artifact):
    for path in "name description url scm/url scm/connection developers/developer/name developers/developer/email".split():
        expect(any(values(artifact, path)), f"the POM of {artifact} lacks {path}")
    top = (values(artifact, "parent/artifactId") or [artifact])[0]
    expect(any(values(top, "licenses/license/url")), f"the POM of {artifact} lacks the licence")
    expect("io.coppice" not in values(artifact, ".//groupId"), f"the POM of {artifact} names the group of a clone")


def check_jars(artifact):
    classes, sources, javadoc = jars = [ZipFile(file(artifact, kind + ".jar")) for kind in ("", "-sources", "-javadoc")]
    for jar in jars:
        expect(licence in [jar.read(name) for name in jar.namelist() if name.endswith("/LICENSE")], f"{jar.filename} lacks the licence")
    own = {name[:-6] for name in classes.namelist() if name.startswith("io/coppice/") and name.endswith(".class")}
    missing = {name + ".java" for name in own if "$" not in name and "/shaded/" not in name} - set(sources.namelist())
    expect(own and not missing, f"the sources of {artifact} lack {sorted(missing)}")
    api = {Path(name).parent for name in sources.namelist() if name.endswith("/package-info.java") and b"<p>Public API." in sources.read(name)}
    documented = {Path(name).parent for name in javadoc.namelist() if name.endswith("/package-summary.html")}
    expect("index.html" in javadoc.namelist() and api == documented, f"the Javadoc of {artifact} differs from its API in {api ^ documented}")
    expect("assertj-core" not in libraries(artifact), f"the SBOM of {artifact} has the libraries of its tests")


artifacts = {path.name for path in group.iterdir()}
listed = {"coppice", "coppice-bom", *values("coppice-bom", ".//dependency/artifactId")}
expect(artifacts == listed, f"the release and its BOM differ in {artifacts ^ listed}")
for artifact in sorted(artifacts):
    check_pom(artifact)
    if values(artifact, "packaging") != ["pom"]:
        check_jars(artifact)
inside = libraries("coppice-jdbc")
expect({"engine-query", "arrow-vector", "zstd-jni", "s3"} <= inside and "zookeeper" not in inside, f"the SBOM of the one jar has {inside}")

files = [path for path in repository.rglob("*") if path.is_file()]
signed = [path for path in files if path.suffix not in (".asc", ".md5", ".sha1")]
for path in signed:
    for kind in "md5", "sha1":
        expect(Path(f"{path}.{kind}").read_text() == hashlib.new(kind, path.read_bytes()).hexdigest(), f"{path} has a wrong {kind}")
signed.append(directory / f"coppice-{version}.tar.gz")
for path in signed:
    expect(subprocess.run(["gpg", "--verify", f"{path}.asc", path], capture_output=True).returncode == 0, f"{path} has no valid signature")
bundled = {repository / name for name in ZipFile(directory / "bundle.zip").namelist() if not name.endswith("/")}
expect(bundled == set(files), f"the bundle and the repository differ in {bundled ^ set(files)}")

if problems:
    sys.exit("\n".join(problems))
print(f"{len(artifacts)} artifacts are complete, and {len(signed)} files are signed")
