"""AssumeRoleWithWebIdentity as STS checks it; moto gives any role for any token. The issuer's documents are read from moto's own S3, as
by somebody without credentials: an issuer anywhere else cannot be reached.

https://docs.aws.amazon.com/STS/latest/APIReference/API_AssumeRoleWithWebIdentity.html
https://docs.aws.amazon.com/IAM/latest/UserGuide/id_roles_providers_create_oidc.html"""

import base64
import json
import re
import time

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, utils
from moto.iam.access_control import PermissionResult
from moto.moto_server.werkzeug_app import DomainDispatcherApplication
from moto.s3.models import s3_backends

from .call import Refusal
from .switches import before

DISCOVERY = ["issuer", "jwks_uri", "response_types_supported", "subject_types_supported", "id_token_signing_alg_values_supported"]


def serve_documents():
    """moto takes each unsigned request for a `.well-known` document for one of Cognito's, whatever bucket it names. Once."""
    assert hasattr(DomainDispatcherApplication, "get_service_from_unsigned_path")
    DomainDispatcherApplication.get_service_from_unsigned_path = lambda *_: (None, None)


def invalid(message):
    return Refusal("InvalidIdentityToken", message)


def decoded(text):
    return base64.urlsafe_b64decode(text + "=" * (-len(text) % 4))


def as_list(value):
    return value if isinstance(value, list) else [value]


@before("sts:AssumeRoleWithWebIdentity")
def check(call):
    try:
        head, body, signature = call.params["WebIdentityToken"].split(".")
        header, claims, signature = json.loads(decoded(head)), json.loads(decoded(body)), decoded(signature)
        issuer, subject, audiences, end = claims["iss"], claims["sub"], as_list(claims["aud"]), claims["exp"]
    except (ValueError, KeyError, TypeError):
        raise invalid("The ID Token provided is not a valid JWT") from None
    name = issuer.removeprefix("https://")
    arn = f"arn:aws:iam::{call.account}:oidc-provider/{name}"
    provider = call.iam.open_id_providers.get(arn)
    if not provider or name == issuer:
        raise invalid(f"No OpenIDConnect provider found in your account for {issuer}")
    audience = next((one for one in audiences if one in provider.client_id_list), None)
    if not audience:
        raise invalid("Incorrect token audience")
    verify(key_of(call, issuer, header), f"{head}.{body}".encode(), signature)
    if end <= time.time():
        raise Refusal("ExpiredTokenException", "Token expired")
    role = next((role for role in call.iam.roles.values() if role.arn == call.params["RoleArn"]), None)
    statements = as_list(json.loads(role.assume_role_policy_document)["Statement"]) if role else []
    context = {f"{name}:sub": subject, f"{name}:aud": audience}
    if {one["Effect"] for one in statements if applies(one, arn, context)} != {"Allow"}:
        raise Refusal("AccessDenied", "Not authorized to perform sts:AssumeRoleWithWebIdentity", 403)


def key_of(call, issuer, header):
    discovery = public_document(call, f"{issuer}/.well-known/openid-configuration")
    if any(name not in discovery for name in DISCOVERY) or discovery["issuer"] != issuer:
        raise invalid("The provider's configuration is not valid")
    # STS knows further algorithms, which no cluster uses.
    if header.get("alg") != "ES256" or "ES256" not in discovery["id_token_signing_alg_values_supported"]:
        raise invalid("The token's algorithm is not supported")
    wanted = {"kid": header.get("kid"), "kty": "EC", "crv": "P-256", "alg": "ES256", "use": "sig"}
    for key in public_document(call, discovery["jwks_uri"]).get("keys", []):
        if wanted.items() <= key.items():
            return ec.EllipticCurvePublicKey.from_encoded_point(ec.SECP256R1(), b"\x04" + decoded(key["x"]) + decoded(key["y"]))
    raise invalid("Couldn't retrieve verification key from your identity provider")


def verify(key, signed, signature):
    numbers = (int.from_bytes(half, "big") for half in (signature[:32], signature[32:]))
    try:
        key.verify(utils.encode_dss_signature(*numbers), signed, ec.ECDSA(hashes.SHA256()))
    except InvalidSignature:
        raise invalid("The token's signature is not valid") from None


def public_document(call, url):
    found = re.fullmatch(r"https://([a-z0-9-]+)\.s3\.([a-z0-9-]+)\.amazonaws\.com/(.+)", url)
    s3 = s3_backends[call.account]["aws"]
    bucket = s3.buckets.get(found[1]) if found else None
    if bucket and bucket.region_name == found[2]:
        is_public = bucket.get_permission("s3:GetObject", f"arn:aws:s3:::{found[1]}/{found[3]}") == PermissionResult.PERMITTED
        document = s3.get_object(found[1], found[3])
        if is_public and document:
            return json.loads(document.value)
    raise invalid("Couldn't retrieve verification key from your identity provider")


def applies(statement, provider, context):
    conditions = statement.get("Condition", {})
    assert set(conditions) <= {"StringEquals"}, f"{set(conditions)} is not known here"
    return (provider in as_list(statement["Principal"].get("Federated", []))
            and "sts:AssumeRoleWithWebIdentity" in as_list(statement["Action"])
            and all(context.get(key) in as_list(values) for key, values in conditions.get("StringEquals", {}).items()))
