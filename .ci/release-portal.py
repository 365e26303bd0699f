"""A stand-in for the Central Portal's upload, on loopback. It prints its port.

    release-portal.py NAME:PASSWORD FILE_FOR_THE_BUNDLE
"""
import base64
import http.server
import pathlib
import sys


class Upload(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        form = self.rfile.read(int(self.headers["Content-Length"]))
        headers, rest = form.split(b"\r\n\r\n", 1)
        if self.headers["Authorization"] != "Bearer " + base64.b64encode(sys.argv[1].encode()).decode():
            self.send_error(401)
        elif b' name="bundle"' not in headers:
            self.send_error(400)
        else:
            pathlib.Path(sys.argv[2]).write_bytes(rest[: rest.rindex(b"\r\n--" + self.headers.get_boundary().encode())])
            self.send_response(201)
            self.end_headers()
            self.wfile.write(b"stand-in")


server = http.server.HTTPServer(("127.0.0.1", 0), Upload)
print(server.server_port, flush=True)
server.serve_forever()
