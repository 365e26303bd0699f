name: CI

on:
  push:
  pull_request:
  schedule:
    - cron: '17 1 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  check:
    name: .ci/run ${{ matrix.arguments }}
    strategy:
      fail-fast: false
      matrix:
        # A push gets one round. The night and a manual start get the full check and random seeds.
        arguments: ${{ fromJSON((github.event_name == 'push' || github.event_name == 'pull_request') && '[""]' || '["full", "explore 120"]') }}
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    container:
      # ClickHouse 18.16.1 is a package of this Debian release. One test creates network namespaces.
      image: node:26-bookworm
      options: --init --privileged
    defaults:
      run:
        shell: bash
    steps:
      - name: Install Java 17 and Maven
        run: apt-get update -qq && apt-get install -y -qq --no-install-recommends openjdk-17-jdk-headless maven
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # for the baseline, and the release that DowngradeTest builds
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: |
            17
            25
          cache: maven
      - name: Install Maven 3.10, which Debian lacks
        working-directory: /opt
        run: |
          mvn -B -ntp -q dependency:unpack -Dartifact=org.apache.maven:apache-maven:3.10.3:tar.gz:bin -DoutputDirectory=/opt
          echo /opt/apache-maven-3.10.3/bin >> "$GITHUB_PATH"
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Check
        env:
          ARGUMENTS: ${{ matrix.arguments }}
        run: |
          git config --global --add safe.directory "$PWD"
          read -r -a arguments <<< "$ARGUMENTS"
          .ci/run "${arguments[@]}"
      - name: Keep the times and the baseline, for a maintainer to commit
        if: ${{ always() }}
        uses: actions/upload-artifact@v4
        with:
          name: ci-${{ strategy.job-index }}
          include-hidden-files: true
          path: |
            target/ci/durations.tsv
            .ci/baseline
            .ci/full-progress.tsv
