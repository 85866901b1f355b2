"""An OpenAPI 3.1 document, and a client that knows nothing else of the service.

Which method and path an operation has, where an argument goes and of what type a body is, it reads
in the document. jsonschema judges what is sent, and what is answered. Each fault is a line
on stdout, and finish() fails the test when there was one.
"""
import http.client
import json
import re
import socket
from urllib.parse import quote

from jsonschema import Draft202012Validator as Validator
from jsonschema.exceptions import SchemaError

METHODS = ("get", "head", "post", "put", "patch", "delete", "options", "trace")
# Header fields that an answer has only where they are described.
OURS = ("ETag", "Link", "Location", "Retry-After", "Idempotency-Replayed", "Accept-Patch", "Accept",
        "Allow", "WWW-Authenticate", "Content-Encoding", "Accept-Encoding")
faults = 0


def expect(holds, *what):
    global faults
    if not holds:
        faults += 1
        print(*what)


def finish():
    global faults
    found, faults = faults, 0
    assert not found, f"{found} faults are listed on stdout"


class Answer:
    def __init__(self, response):
        self.status, self.headers = response.status, response.headers
        self.type = response.headers.get("Content-Type", "")
        self.body = response.read().decode()
        self.json = json.loads(self.body) if self.type.endswith(("/json", "+json")) and self.body else None


def send(port, method, path, headers={}, body=None, unix=None):
    """One request on a connection of its own; through the socket `unix` where that is given."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    if unix:
        connection.sock = socket.socket(socket.AF_UNIX)
        connection.sock.connect(unix)
    connection.request(method, path, body, headers)
    return Answer(connection.getresponse())


def send_bytes(port, request):
    connection = socket.create_connection(("127.0.0.1", port), timeout=60)
    connection.sendall(request)
    response = http.client.HTTPResponse(connection)
    response.begin()
    return Answer(response)


class Operation:
    def __init__(self, document, path, method, item):
        self.path, self.method, self.id = path, method.upper(), item[method]["operationId"]
        parameters = item.get("parameters", []) + item[method].get("parameters", [])
        self.parameters = {p["name"]: p for p in map(document.resolve, parameters)}
        self.responses = {status: document.resolve(response)
                          for status, response in item[method]["responses"].items()}
        self.content = item[method].get("requestBody", {}).get("content", {})
        self.role = next((way["bearer"][0] for way in item[method]["security"] if way), None)


class Document:
    def __init__(self, port):
        self.root = send(port, "GET", "/openapi.json").json
        self.paths = self.root["paths"]
        self.operations = {}
        for path, item in self.paths.items():
            for method in filter(item.get, METHODS):
                operation = Operation(self, path, method, item)
                expect(operation.id not in self.operations, "two operations are", operation.id)
                self.operations[operation.id] = operation

    def resolve(self, node):
        while "$ref" in node:
            target = self.root
            for name in node["$ref"].removeprefix("#/").split("/"):
                target = target[name.replace("~1", "/").replace("~0", "~")]
            node = target
        return node

    # --- judging --------------------------------------------------------------------------------

    def expect_fit(self, schema, value, *where):
        schema = {"components": self.root["components"], **schema}
        for error in Validator(schema).iter_errors(value):
            expect(False, *where, error.json_path, error.message)

    def expect_text(self, schema, text, *where):
        """The same for a text from a header field, a path or a query; of a list, for one item."""
        schema = schema.get("items", schema)
        number = schema.get("type") == "integer" and re.fullmatch("-?[0-9]+", text)
        self.expect_fit(schema, int(text) if number else text, *where)

    def judge(self, operation, answer):
        """Is the answer as described? Under which status: "200", "default"."""
        status = str(answer.status) if str(answer.status) in operation.responses else "default"
        where = f"{operation.id}: {answer.status}:"
        if status not in operation.responses:
            expect(False, where, "is not described")
            return status
        described = operation.responses[status]
        headers = {name: self.resolve(h) for name, h in described.get("headers", {}).items()}
        for name, header in headers.items():
            if value := answer.headers.get(name):
                self.expect_text(header["schema"], value, where, name)
            else:
                expect(not header.get("required"), where, "has no", name)
        for name in OURS:
            expect(name in headers or name not in answer.headers, where, name, "is not described")
        content = described.get("content", {}) | described.get("x-content-on-request", {})
        if not content:
            expect(not answer.body, where, "has a body")
        elif answer.type not in content:
            expect(False, where, "is", answer.type or "of no type")
        elif operation.method != "HEAD":
            body = answer.body if answer.json is None else answer.json
            self.expect_fit(content[answer.type]["schema"], body, where)
        return status

    def check(self):
        """The document itself: its schemas, by their meta-schema, and all that it refers to."""
        for operation in self.operations.values():
            in_path = {name for name, p in operation.parameters.items() if p["in"] == "path"}
            expect(in_path == set(re.findall("{(.*?)}", operation.path)), operation.id, in_path)
            for response in operation.responses.values():
                expect(response["description"], operation.id, "has a response without description")
                for link in response.get("links", {}).values():
                    target = self.operations[link["operationId"]].parameters
                    expect(link["parameters"].keys() <= target.keys(), operation.id, link)
        for schema in self.root["components"]["schemas"].values():
            self.check_schema(schema)
        self.check_node(self.root)

    def check_node(self, node):
        for name, member in node.items() if isinstance(node, dict) else enumerate(node):
            if name == "$ref":
                self.resolve(node)
            elif name == "schema":
                self.check_schema(member)
            elif isinstance(member, (dict, list)):
                self.check_node(member)

    def check_schema(self, schema):
        """A keyword that the validator does not know would go unjudged."""
        try:
            Validator.check_schema(schema)
        except SchemaError as error:
            expect(False, schema, error.json_path, error.message)
        examples = schema.get("examples", []) + ([schema["default"]] if "default" in schema else [])
        for example in examples:
            self.expect_fit(schema, example, schema)
        known = {"description", "default", "examples", *Validator.VALIDATORS}
        expect(schema.keys() <= known, schema, "has unknown keywords:", schema.keys() - known)
        for part in filter(None, [*schema.get("properties", {}).values(), schema.get("items")]):
            self.check_schema(part)

    # --- the client -----------------------------------------------------------------------------

    def call(self, port, operation_id, arguments={}, body=None):
        operation = self.operations[operation_id]
        path, headers = operation.path, {}
        for name, value in arguments.items():
            parameter = operation.parameters[name]
            self.expect_text(parameter["schema"], value, operation_id, name)
            if parameter["in"] == "path":
                path = path.replace("{%s}" % name, quote(value, safe=""))
            elif parameter["in"] == "query":
                path += f"{'&' if '?' in path else '?'}{name}={quote(value, safe='')}"
            else:
                headers[name] = value
        if body is not None:
            headers["Content-Type"], media = next(iter(operation.content.items()))
            self.expect_fit(media["schema"], body, operation_id, "body")
            body = json.dumps(body)
        answer = send(port, operation.method, path, headers, body)
        self.judge(operation, answer)
        return answer

    def follow(self, operation_id, answer, name):
        """The operation that the link `name` of this answer leads to, and its arguments."""
        link = self.operations[operation_id].responses[str(answer.status)]["links"][name]
        return link["operationId"], {
            parameter: str(answer.json[expression.removeprefix("$response.body#/")])
            for parameter, expression in link["parameters"].items()}
