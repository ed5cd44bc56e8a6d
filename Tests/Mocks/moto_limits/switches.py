"""How accounts differ from each other, and from one day to the next. A test turns a switch on with the tag `double/NAME` on the region's
default VPC, and off with an empty value. Each switch is told of where it has its effect."""

HOOKS = {"before": [], "after": []}


def value(call, name):
    return call.ec2.tags.get(call.ec2.default_vpc.id, {}).get(f"double/{name}", "")


def counts_down(call, name):
    """Whether a switch that is set to a number of times has one left. This was one."""
    left = int(value(call, name) or 0)
    if left:
        call.ec2.tags[call.ec2.default_vpc.id][f"double/{name}"] = str(left - 1)
    return left > 0


def hook(moment, operation):
    def add(function):
        HOOKS[moment].append((operation, function))
        return function
    return add


def before(operation):
    """For a function that may refuse a request, or answer it in moto's stead by returning its result."""
    return hook("before", operation)


def after(operation):
    """For a function that changes what moto has made, once the answer is written."""
    return hook("after", operation)


def run(moment, call):
    """The first result that there is."""
    results = (function(call) for operation, function in HOOKS[moment] if operation == call.name)
    return next((result for result in results if result is not None), None)
