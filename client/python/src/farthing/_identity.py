"""Who a client is: its certificate and key, read again when their files change."""

from __future__ import annotations

import logging
import os
import pathlib
import ssl
import time
from dataclasses import astuple, dataclass, field
from urllib.parse import urlsplit

import grpc
from cryptography import exceptions, x509
from cryptography.hazmat.primitives.serialization import load_pem_private_key

from . import errors

# Every node's certificate has this name, whatever its address is.
NODE_NAME = "node.farthing.internal"
EDGE_NAME = "edge.farthing.internal"
_FILES = ("ca.pem", "certificate.pem", "key.pem")
_UNUSABLE = (OSError, ValueError, TypeError, exceptions.UnsupportedAlgorithm, x509.ExtensionNotFound)

Stamp = tuple[tuple[int, int, int], ...]


@dataclass(frozen=True, repr=False)
class Certificates:
    """An identity in memory: the contents of ``ca.pem``, ``certificate.pem`` and ``key.pem``."""

    ca: str | bytes
    certificate: str | bytes
    key: str | bytes = field(repr=False)


class Identity:
    """Credentials for one principal, because idempotency keys belong to it. Any thread may use it."""

    def __init__(self, source: str | os.PathLike[str] | Certificates) -> None:
        if isinstance(source, str) and "-----BEGIN" in source:
            raise errors.IdentityUnusable("identity takes a directory; pass PEM text as farthing.Certificates")
        self._files = [] if isinstance(source, Certificates) else [pathlib.Path(source, name) for name in _FILES]
        self._rejected: Stamp = ()
        try:
            stamp = self._look()
            self._principal, credentials = _load(source if isinstance(source, Certificates) else self._read())
        except _UNUSABLE as error:
            name = source if self._files else "Certificates"
            raise errors.IdentityUnusable(
                f"{name}: {error}; `farthing cert client NAME` creates an identity"
            ) from error
        self._current = stamp, credentials
        self._checked_at = time.monotonic()

    def credentials(self, age_max_s: float = 0.0) -> tuple[Stamp, grpc.ChannelCredentials]:
        """What to connect with now, and a stamp that changes with it. Unusable files leave the earlier ones in use."""
        if (now := time.monotonic()) - self._checked_at < age_max_s:
            return self._current
        self._checked_at = now
        try:
            stamp = self._look()
            if stamp not in (self._current[0], self._rejected):
                self._renew(stamp, self._read())
        except OSError:
            # The files are being replaced.
            pass
        return self._current

    def _renew(self, stamp: Stamp, certificates: Certificates) -> None:
        try:
            principal, credentials = _load(certificates)
            if principal != self._principal:
                raise ValueError(f"they are for {principal}, and this client is {self._principal}")
            self._current = stamp, credentials
        except _UNUSABLE as error:
            self._rejected = stamp
            logging.getLogger("farthing").warning("ignoring the new files in %s: %s", self._files[0].parent, error)

    def _look(self) -> Stamp:
        return tuple((it.st_ino, it.st_mtime_ns, it.st_size) for it in map(os.stat, self._files))

    def _read(self) -> Certificates:
        return Certificates(*(file.read_bytes() for file in self._files))


def _load(certificates: Certificates) -> tuple[str, grpc.ChannelCredentials]:
    """The principal and its credentials. This names a fault for which gRPC would only fail to connect."""
    ca, chain, key = (pem.encode() if isinstance(pem, str) else pem for pem in astuple(certificates))
    ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).load_verify_locations(cadata=ca.decode("ascii", "ignore"))
    certificate = x509.load_pem_x509_certificate(chain)
    if load_pem_private_key(key, password=None).public_key() != certificate.public_key():
        raise ValueError("the key does not belong to the certificate")
    names = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    uris = map(urlsplit, names.get_values_for_type(x509.UniformResourceIdentifier))
    principal = ",".join(uri.path.lstrip("/") for uri in uris if uri.scheme == "spiffe")
    return principal, grpc.ssl_channel_credentials(ca, key, chain)
