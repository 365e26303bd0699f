"""Uses an unpacked archive as somebody would who has nothing else.

    python3 .ci/archive-check.py DIRECTORY [--servers]

It follows the links of all pages, and runs the commands of examples/README.md and of the tutorial.
Without --servers, the tutorial ends before the first step that names a port.
The java on the PATH must be that of a JDK.
"""

import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
from pathlib import Path

LINK = re.compile(r"\]\(([^)#: ]+)(?:#[^) ]*)?\)")
STEP = re.compile(r"(?s)```bash\n(.*?)```\n+(?:```text\n(.*?)```)?")
PORT = re.compile(r"\b(8123|8124|9009|9010|9181)\b")


def check_links(archive):
    broken = [
        f"{page.relative_to(archive)}: {link}"
        for page in archive.rglob("*.md")
        for link in LINK.findall(re.sub(r"(?s)```.*?```|`[^`\n]*`", "", page.read_text(encoding="utf-8")))
        if not (page.parent / link).exists() or not (page.parent / link).resolve().is_relative_to(archive)
    ]
    if broken:
        sys.exit("archive-check: these links lead out of the archive:\n" + "\n".join(broken))


def run(archive, name, setup, steps):
    """Runs the steps in one shell that begins in the archive, and compares what they print."""
    assert steps, f"{name} has no commands"
    work = tempfile.mkdtemp()
    environment = {**os.environ, "TMPDIR": work}
    environment.pop("CLASSPATH", None)
    script = "trap 'echo \"failed: $BASH_COMMAND\"' ERR\n" + setup + "".join(f"echo --\n{step}" for step, _ in steps)
    with open(Path(work, "out"), "w+", encoding="utf-8") as out, open(Path(work, "errors"), "w+") as errors:
        shell = subprocess.Popen(
            ["bash", "-o", "pipefail", "-c", script],
            cwd=archive, env=environment, stdin=subprocess.DEVNULL, stdout=out, stderr=errors, start_new_session=True)
        try:
            shell.wait(timeout=900)
        finally:
            try:
                os.killpg(shell.pid, signal.SIGKILL)  # the servers that a failed step has left
            except ProcessLookupError:
                pass
        out.seek(0)
        errors.seek(0)
        printed, complaints = out.read(), errors.read()
    complaints += "".join(f"{log.name}:\n{log.read_text()}" for log in Path(work).glob("*/*.log"))
    shutil.rmtree(work)
    expected = "".join(f"--\n{text}" for _, text in steps)
    if printed != expected:
        sys.exit(f"archive-check: {name} printed\n{printed}{complaints}instead of\n{expected}")
    print(f"in the archive, {len(steps)} steps of {name} print what the page shows")


def free_ports():
    """Maps the tutorial's ports to free ones."""
    sockets = {port: socket.create_server(("127.0.0.1", 0)) for port in re.findall(r"\d{4}", PORT.pattern)}
    ports = {port: str(one.getsockname()[1]) for port, one in sockets.items()}
    for one in sockets.values():
        one.close()
    return ports


def main(archive, servers):
    check_links(archive)
    examples = (archive / "examples/README.md").read_text(encoding="utf-8")
    run(archive, "examples/README.md", "", STEP.findall(examples))

    tutorial = (archive / "docs/start/tutorial.md").read_text(encoding="utf-8")
    setup = re.search(r"(?s)```sh\n(.*?)```", tutorial)[1]  # the first of these blocks is for the archive
    if servers:
        ports = free_ports()
        steps = STEP.findall(PORT.sub(lambda port: ports[port[0]], tutorial))
    else:
        steps = STEP.findall(tutorial[: PORT.search(tutorial).start()])
    run(archive, "the tutorial", setup, steps)


if __name__ == "__main__":
    if len(sys.argv) < 2 or sys.argv[2:] not in ([], ["--servers"]):
        sys.exit(__doc__)
    main(Path(sys.argv[1]).resolve(), "--servers" in sys.argv)
