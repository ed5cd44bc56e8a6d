"""A request to moto, as botocore's model of its service has it."""

import warnings

from botocore.model import OperationNotFoundError
from moto.core.exceptions import ServiceException
from moto.core.parse import PROTOCOL_PARSERS
from moto.core.request import determine_request_protocol
from moto.core.responses import ActionResult
from moto.core.utils import get_service_model
from moto.ec2.models import ec2_backends
from moto.elbv2.models import elbv2_backends
from moto.iam.models import iam_backends

# By what policies call the service: what its refusals of malformed input are called.
INVALID = {"ec2": "InvalidParameterValue", "elasticloadbalancing": "ValidationError", "iam": "ValidationError", "sts": "ValidationError",
           "route53": "InvalidInput"}


class Refusal(ServiceException):
    # moto takes the second part of a module's name that begins with its own for a service.
    __module__ = "limits"

    def __init__(self, code, message, status=400):
        super().__init__(code, message)
        self.status = status


class Call:
    def __init__(self, response):
        self.response = response
        name = response.boto3_service_name
        self.service = {"elb": "elasticloadbalancing", "elbv2": "elasticloadbalancing", "service-quotas": "servicequotas"}.get(name, name)
        self.operation = None if name == "s3" else response._get_action()
        self.shape, self.params = None, {}
        if not self.operation:
            return
        model = get_service_model(name)
        try:
            operation = model.operation_model(self.operation)
        except OperationNotFoundError:
            return
        self.shape = operation.input_shape
        request = response.normalized_request
        parser = PROTOCOL_PARSERS[determine_request_protocol(model, request.content_type)](operation)
        self.params = parser.parse({
            "method": request.method, "values": request.values, "headers": request.headers, "body": request.data,
            "url_path": request.path, "url_params": response.uri_match}) or {}

    @property
    def is_known(self):
        return self.shape is not None

    @property
    def name(self):
        """The operation, with its service unless that is EC2."""
        return self.operation if self.service == "ec2" else f"{self.service}:{self.operation}"

    @property
    def account(self):
        return self.response.current_account

    @property
    def ec2(self):
        return ec2_backends[self.account][self.response.region]

    @property
    def elb(self):
        return elbv2_backends[self.account][self.response.region]

    @property
    def iam(self):
        return iam_backends[self.account]["aws"]

    def invalid(self, message):
        return Refusal(INVALID.get(self.service, "ValidationException"), message)

    def missing(self, member):
        if self.service == "ec2":
            return Refusal("MissingParameter", f"The request must contain the parameter {member}")
        return self.invalid(f"Value null at '{member}' failed to satisfy constraint: Member must not be null")

    def result(self, members):
        _, headers, body = self.response.serialized(ActionResult(members))
        return 200, headers, body

    def answer(self, refusal):
        """As the service words it."""
        with warnings.catch_warnings():
            # Models know few codes that all services have.
            warnings.simplefilter("ignore")
            _, headers, body = self.response.serialized(ActionResult(refusal))
        headers["status"] = str(refusal.status)
        return refusal.status, headers, body
