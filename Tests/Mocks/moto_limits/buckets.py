"""What a session of a role may do in S3. Buckets' own policies give it nothing, and a bucket is named in the path.

https://docs.aws.amazon.com/AmazonS3/latest/userguide/using-with-s3-policy-actions.html"""

from xml.etree import ElementTree
from xml.sax.saxutils import escape

from moto.s3.responses import ACTION_MAP, S3Response

from . import policy
from .call import Call, Refusal


def enforce():
    """moto's S3 does not pass `call_action`. Once."""
    def guard(told, check):
        def respond(self, request, url):
            call = Call(self)
            who = policy.session(call)
            try:
                answer = who and check(call, who, request)
            except Refusal as refusal:
                answer = 403, {}, error(refusal)
            return answer or told(self, request, url)
        return respond

    S3Response._bucket_response = guard(S3Response._bucket_response, of_bucket)
    S3Response._key_response = guard(S3Response._key_response, of_object)


def action(kind, request):
    names = ACTION_MAP[kind].get(request.method, {})
    name = next((names[word] for word in request.args if word in names), names.get("DEFAULT", request.method))
    return "s3:ListBucket" if name == "HeadBucket" else f"s3:{name}"


def arn(call, *key):
    return "/".join([f"arn:aws:s3:::{call.response.bucket_name}", *key])


def error(refusal, about=""):
    return f"<Error>{about}<Code>{refusal.code}</Code><Message>{escape(refusal.message)}</Message></Error>"


def of_bucket(call, who, request):
    if request.method == "POST" and "delete" in request.args:
        return delete_many(call, who)
    context = {f"s3:{name}": request.args[name] for name in ("prefix", "delimiter") if name in request.args}
    return policy.require(call, who, action("BUCKET", request), arn(call), context)


def delete_many(call, who):
    """Each key is judged by itself, and the answer is a 200 that names those that stay."""
    keys = [element.text for element in ElementTree.fromstring(call.response.body).iterfind(".//{*}Key")]
    errors = {}
    for key in keys:
        try:
            policy.require(call, who, "s3:DeleteObject", arn(call, key))
        except Refusal as refusal:
            errors[key] = error(refusal, f"<Key>{escape(key)}</Key>")
    if not errors:
        return None
    for key in set(keys) - errors.keys():
        call.response.backend.delete_object(call.response.bucket_name, key)
    return 200, {}, f"<DeleteResult>{''.join(errors.values())}</DeleteResult>"


def of_object(call, who, request):
    key, wanted = call.response.parse_key_name(), action("KEY", request)
    policy.require(call, who, wanted, arn(call, key))
    # https://docs.aws.amazon.com/AmazonS3/latest/userguide/conditional-writes.html
    if wanted == "s3:PutObject" and "If-Match" in request.headers:
        policy.require(call, who, "s3:GetObject", arn(call, key))
    bucket = call.response.backend.get_bucket(call.response.bucket_name)
    if wanted == "s3:GetObject" and call.response.backend.get_object(bucket.name, key) is None:
        # Only who may list the bucket learns that an object is not there.
        policy.require(call, who, "s3:ListBucket", arn(call))
    elif use := {"GET": "kms:Decrypt", "PUT": "kms:GenerateDataKey"}.get(request.method):
        own = (bucket.encryption or {}).get("Rule", {}).get("ApplyServerSideEncryptionByDefault", {}).get("KMSMasterKeyID")
        if own:
            policy.require(call, who, use, own, {"kms:ViaService": f"s3.{call.response.region}.amazonaws.com"})
