"""Runs Canaille in this process, without a listener, and with a database in the current folder.

The argument is the port of Rollcall. Each line of input is a JSON list: the words of one of
Canaille's own commands, or `sign-in` and the arguments of sign_in(). Each answer is a line of
JSON with either `output` or `error`.
"""

import base64
import json
import secrets
import sys
import traceback
from pathlib import Path
from urllib.parse import parse_qs, urljoin, urlsplit

SITE = "https://idp.localhost"
LOOPBACK = "127.0.0.1"


def confine_to(port):
    """Lets this process reach nothing but Rollcall.

    Canaille looks for a mail server on localhost whenever it reads its settings, even if they
    switch mail off. The hook raises before the system call, so that probe is never sent.
    """

    def check(event, arguments):
        if event == "socket.getaddrinfo":
            address = arguments[:2]
        elif event in ("socket.connect", "socket.sendto"):
            address = arguments[1]
        else:
            return
        if address != (LOOPBACK, port):
            raise PermissionError(f"the test does not let Canaille reach {address}")

    sys.addaudithook(check)


def start():
    from canaille import create_app

    app = create_app(
        {
            "SECRET_KEY": secrets.token_hex(),
            "SERVER_NAME": urlsplit(SITE).hostname,
            "CANAILLE": {"DATABASE": "sql", "SMTP": None, "CAPTCHA_ENABLED": False},
            "CANAILLE_SQL": {"DATABASE_URI": f"sqlite:///{Path.cwd()}/canaille.sqlite"},
            # A customer needs the following settings too.
            "CANAILLE_SCIM": {"ENABLE_CLIENT": True},
            "CANAILLE_OIDC": {
                "TRUSTED_DOMAINS": [LOOPBACK, "application.example"],
                "USERINFO_MAPPING": {"SUB": "{{ user.id }}"},
            },
        }
    )
    app.config["WTF_CSRF_ENABLED"] = False  # sign_in() posts the forms without loading them.
    return app


def run_command(app, words):
    from canaille.commands import cli

    result = app.test_cli_runner().invoke(cli, words)
    print(result.stderr, end="", file=sys.stderr)
    if result.exception:
        raise RuntimeError(result.output) from result.exception
    return result.stdout


def sign_in(app, user_name, password, client_id, client_secret, redirect_uri):
    """Goes through the authorization code flow, and returns the ID token's claims as JSON."""
    browser = app.test_client()
    password_page = browser.post(f"{SITE}/login", data={"login": user_name}).location
    browser.post(urljoin(SITE, password_page), data={"password": password})

    query = {
        "response_type": "code",
        "scope": "openid",
        "client_id": client_id,
        "redirect_uri": redirect_uri,
        "nonce": secrets.token_hex(),
    }
    callback = browser.get(f"{SITE}/oauth/authorize", query_string=query).location
    grant = {
        "grant_type": "authorization_code",
        "code": parse_qs(urlsplit(callback).query)["code"][0],
        "redirect_uri": redirect_uri,
    }
    tokens = browser.post(f"{SITE}/oauth/token", data=grant, auth=(client_id, client_secret))
    _, claims, _ = tokens.json["id_token"].split(".")
    return base64.urlsafe_b64decode(claims + "==").decode()


def answer(app, words):
    try:
        if words[0] == "sign-in":
            return {"output": sign_in(app, *words[1:])}
        return {"output": run_command(app, words)}
    except Exception:
        return {"error": traceback.format_exc()}


def main():
    answers = sys.stdout
    sys.stdout = sys.stderr  # Canaille's log must not mix with the answers.
    confine_to(int(sys.argv[1]))
    app = start()
    for line in sys.stdin:
        print(json.dumps(answer(app, json.loads(line))), file=answers, flush=True)


if __name__ == "__main__":
    main()
