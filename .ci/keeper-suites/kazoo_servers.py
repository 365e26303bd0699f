"""A pytest plug-in that gives kazoo's own tests three keepers, or three ZooKeeper servers."""

import atexit
import os
import pathlib
import socket
import subprocess
import time

import kazoo.testing.harness

IDS = (1, 2, 3)
# The user "super" with the password "test", which the tests expect.
SUPER = "super:D/InIHSb7yEEbrWz8b9l71RjZJU="


class Server:
    def __init__(self, number):
        self.number = number
        self.client_port = 20000 + number
        self.address = f"127.0.0.1:{self.client_port}"
        self.directory = pathlib.Path(os.environ["SUITE_DIRECTORY"], str(number))
        self.process = None

    @property
    def running(self):
        return self.process is not None

    def keeper(self):
        peers = ",".join(f"{i}=127.0.0.1:{20010 + i}" for i in IDS)
        return ["io.coppice.cli.Main", "keeper", "--path", self.directory, "--port", self.client_port,
                "--id", self.number, "--peers", peers, "--set", f"superdigest={SUPER}"]

    def zookeeper(self):
        (self.directory / "myid").write_text(str(self.number))
        lines = [f"server.{i}=127.0.0.1:{20010 + i}:{20020 + i}" for i in IDS] + [
            "tickTime=2000", "initLimit=10", "syncLimit=5", "maxClientCnxns=0", "admin.enableServer=false",
            "4lw.commands.whitelist=*", "reconfigEnabled=true", f"dataDir={self.directory}",
            "clientPortAddress=127.0.0.1", f"clientPort={self.client_port}"]
        config = self.directory / "zoo.cfg"
        if not config.exists():
            config.write_text("\n".join(lines))
        return [f"-Dzookeeper.DigestAuthenticationProvider.superDigest={SUPER}", "-Dreadonlymode.enabled=true",
                "org.apache.zookeeper.server.quorum.QuorumPeerMain", config]

    def run(self):
        if not self.running:
            self.directory.mkdir(parents=True, exist_ok=True)
            words = self.keeper() if os.environ["SUITE_SERVER"] == "keeper" else self.zookeeper()
            self.process = subprocess.Popen(
                ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx256m", *map(str, words)],
                stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def serves(self):
        try:
            with socket.create_connection(("127.0.0.1", self.client_port), timeout=2) as connection:
                connection.sendall(b"srvr")
                answer = connection.makefile("rb").read()
                return b"Mode: leader" in answer or b"Mode: follower" in answer
        except OSError:
            return False

    def stop(self):
        if self.running:
            self.process.terminate()
            self.process.wait()
            self.process = None


SERVERS = [Server(number) for number in IDS]


class Cluster(list):
    def start(self):
        for server in self:
            server.run()
        deadline = time.monotonic() + 120
        while not all(server.serves() for server in self):
            assert time.monotonic() < deadline, "the servers do not serve"
            time.sleep(0.2)


def pytest_runtest_setup(item):
    """A test that has restarted servers does not wait for them."""
    Cluster(SERVERS).start()


for each in SERVERS:
    atexit.register(each.stop)
kazoo.testing.harness.get_global_cluster = lambda: Cluster(SERVERS)
