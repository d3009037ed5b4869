"""The HTTP server: python -m metered.server PORT REQUEST_LOG"""

import hmac
import json
import logging
import re
import sys
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from os import environ
from typing import Any, BinaryIO

from farthing import Declined, FarthingError
from stripe import SignatureVerificationError, Webhook

from . import stripe_events
from .calls import Calls
from .cards import Cards
from .settings import CUSTOMER_NAME, sign
from .wallets import Wallets

BODY_BYTES_MAX = 2 << 20
AMOUNT = r"[0-9]{1,9}(\.[0-9]{1,6})?"
Reply = tuple[int, dict[str, object]]


class Rejected(Exception):
    def __init__(self, status: int, error: str) -> None:
        self.reply: Reply = status, {"error": error}


def field(values: Any, name: str, pattern: str) -> str:
    value = values.get(name) if hasattr(values, "get") else None
    if not isinstance(value, str) or not re.fullmatch(pattern, value, re.DOTALL):
        raise Rejected(400, f"{name} must be a string that matches {pattern}")
    return value


def parse(body: bytes) -> Any:
    try:
        return json.loads(body)
    except (ValueError, RecursionError):
        raise Rejected(400, "the body must be JSON") from None


def token_of(customer: str) -> str:
    return f"{customer}.{sign(f'token/{customer}')}"


class Server(ThreadingHTTPServer):
    request_queue_size = 256

    def __init__(self, port: int, log: BinaryIO) -> None:
        self.calls, self.wallets, self.cards, self.log = Calls(), Wallets(), Cards(), log
        super().__init__(("127.0.0.1", port), Handler)


class Handler(BaseHTTPRequestHandler):
    server: Server
    protocol_version = "HTTP/1.1"
    wbufsize = -1
    timeout = 60

    def call(self, body: bytes) -> Reply:
        customer, request = self.customer(), parse(body)
        key = field(self.headers, "Idempotency-Key", "[A-Za-z0-9_-]{1,64}")
        text, device = field(request, "text", r"(?=.*\S).{1,2000}"), field(request, "device", "[ -~]{1,64}")
        try:
            status, reply = 200, self.server.calls.serve(customer, key, text, device)
        except Declined as decline:
            if decline.status == "key_conflict":
                raise
            status, reply = 402, {"error": decline.status}
        # The application never reads this log. A repeated call adds the same line again.
        line = {"call": f"{customer}/{key}", "cost": reply.get("cost"), "error": reply.get("error")}
        self.server.log.write(json.dumps(line).encode() + b"\n")
        return status, reply

    def sign_up(self, body: bytes) -> Reply:
        self.authenticate("Authorization", f"Bearer {environ['METERED_OPERATOR_TOKEN']}")
        request = parse(body)
        customer = field(request, "name", CUSTOMER_NAME)
        limit, alert = field(request, "monthly_limit", AMOUNT), field(request, "alert_below", AMOUNT)
        self.server.wallets.sign_up(customer, limit, alert, int(field(request, "credit_life_s", "[1-9][0-9]{0,7}")))
        return 200, {"token": token_of(customer)}

    def webhook(self, body: bytes) -> Reply:
        sent_at = field(self.headers, "Farthing-Timestamp", "[0-9]{1,12}")
        signature = hmac.new(environ["METERED_WEBHOOK_SECRET"].encode(), f"{sent_at}.".encode() + body, "sha256")
        self.authenticate("Farthing-Signature", f"v1={signature.hexdigest()}")
        if abs(time.time() - int(sent_at)) > 300:
            raise Rejected(401, "the signature has expired")
        for event in parse(body):
            self.server.wallets.handle(event["data"])
        return 200, {}

    def stripe_webhook(self, body: bytes) -> Reply:
        signature, secret = field(self.headers, "Stripe-Signature", "[ -~]+"), environ["METERED_STRIPE_SECRET"]
        try:
            # This also rejects a signature that is more than five minutes old.
            event = Webhook.construct_event(body, signature, secret)
            stripe_events.handle(self.server.cards, event.to_dict())
        except SignatureVerificationError:
            raise Rejected(401, "invalid or expired Stripe-Signature") from None
        except stripe_events.UnsupportedVersion as error:
            logging.error("%s", error)
            raise Rejected(400, str(error)) from None
        except (AttributeError, KeyError, TypeError, ValueError):
            logging.exception("cannot read a Stripe event")
            raise Rejected(400, "the body must be a Stripe snapshot event") from None
        return 200, {}

    def release(self, body: bytes) -> Reply:
        self.authenticate("Authorization", f"Bearer {environ['METERED_OPERATOR_TOKEN']}")
        request = parse(body)
        charge, customer = field(request, "charge", "[A-Za-z0-9_]{1,200}"), field(request, "customer", CUSTOMER_NAME)
        self.server.cards.release(charge, customer)
        return 200, {}

    def customer(self) -> str:
        name = self.headers.get("Authorization", "").removeprefix("Bearer ").partition(".")[0]
        self.authenticate("Authorization", f"Bearer {token_of(name)}")
        return name

    def authenticate(self, header: str, expected: str) -> None:
        if not hmac.compare_digest(self.headers.get(header, "").encode(), expected.encode()):
            raise Rejected(401, f"invalid {header}")

    def route(self) -> Reply:
        length = self.headers.get("Content-Length", "0")
        if not re.fullmatch("[0-9]{1,9}", length) or int(length) > BODY_BYTES_MAX:
            self.close_connection = True
            raise Rejected(413, f"Content-Length must be 0 to {BODY_BYTES_MAX}")
        body = self.rfile.read(int(length))
        match self.command, self.path:
            case "POST", "/keywords":
                return self.call(body)
            case "GET", "/wallet":
                return 200, self.server.wallets.show(self.customer())
            case "POST", "/customers":
                return self.sign_up(body)
            case "POST", "/webhook":
                return self.webhook(body)
            case "POST", "/stripe":
                return self.stripe_webhook(body)
            case "POST", "/releases":
                return self.release(body)
        raise Rejected(404, "not found")

    def do_POST(self) -> None:
        try:
            status, reply = self.route()
        except Rejected as rejected:
            status, reply = rejected.reply
        except UnicodeError:
            status, reply = 400, {"error": "the body must be UTF-8"}
        except Declined as decline:
            status, reply = 409, {"error": decline.status}
        except (FarthingError, ConnectionError, RuntimeError) as error:
            logging.warning("%s", error)
            status, reply = 503, {"error": "retry with the same Idempotency-Key"}
        data = json.dumps(reply).encode()
        self.send_response_only(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    do_GET = do_POST


if __name__ == "__main__":
    with open(sys.argv[2], "ab", buffering=0) as request_log:
        # A crash may have left part of a line.
        request_log.write(b"\n")
        Server(int(sys.argv[1]), request_log).serve_forever()
