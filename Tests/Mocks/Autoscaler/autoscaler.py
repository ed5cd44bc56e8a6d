"""Plays cluster-autoscaler with gRPC's own client, which shares no code with Slipway.

    autoscaler.py SOCKET call [METHOD JSON]...   prints each answer as JSON, or the status and its message
    autoscaler.py SOCKET loop CONTEXT            one loop: grows for a pod that waits, or removes an empty node
    autoscaler.py SOCKET template CONTEXT        has the API server read the template node, and compares it with a real one
"""

import json
import subprocess
import sys

import grpc
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory

SERVICE = "/clusterautoscaler.cloudprovider.v1.externalgrpc.CloudProvider/"
# Fields in the order of their numbers; * is repeated.
MESSAGES = {
    "Empty": "",
    "Group": "id:string minSize:int32 maxSize:int32 debug:string",
    "Node": "providerID:string name:string",
    "Groups": "nodeGroups:*Group",
    "OfNode": "node:Node",
    "ItsGroup": "nodeGroup:Group",
    "Id": "id:string",
    "Size": "targetSize:int32",
    "Delta": "delta:int32 id:string",
    "Delete": "nodes:*Node id:string",
    "Instances": "instances:*Instance",
    "Instance": "id:string status:Status",
    "Status": "instanceState:int32 errorInfo:Error",
    "Error": "errorCode:string errorMessage:string instanceErrorClass:int32",
    "Template": "nodeInfo:bytes nodeBytes:bytes",
    # Kubernetes' envelope.
    "Unknown": "typeMeta:TypeMeta raw:bytes",
    "TypeMeta": "apiVersion:string kind:string",
}
METHODS = {
    "NodeGroups": ("Empty", "Groups"),
    "NodeGroupForNode": ("OfNode", "ItsGroup"),
    "NodeGroupTargetSize": ("Id", "Size"),
    "NodeGroupIncreaseSize": ("Delta", "Empty"),
    "NodeGroupDecreaseTargetSize": ("Delta", "Empty"),
    "NodeGroupDeleteNodes": ("Delete", "Empty"),
    "NodeGroupNodes": ("Id", "Instances"),
    "NodeGroupTemplateNodeInfo": ("Id", "Template"),
}


def message_classes():
    file = descriptor_pb2.FileDescriptorProto(name="played.proto", package="played", syntax="proto3")
    for name, fields in MESSAGES.items():
        message = file.message_type.add(name=name)
        for number, text in enumerate(fields.split(), 1):
            key, kind = text.split(":")
            field = message.field.add(name=key, number=number)
            field.label = field.LABEL_REPEATED if kind.startswith("*") else field.LABEL_OPTIONAL
            kind = kind.lstrip("*")
            if kind in MESSAGES:
                field.type, field.type_name = field.TYPE_MESSAGE, ".played." + kind
            else:
                field.type = getattr(field, "TYPE_" + kind.upper())
    pool = descriptor_pool.DescriptorPool()
    pool.Add(file)
    return {name: message_factory.GetMessageClass(pool.FindMessageTypeByName("played." + name)) for name in MESSAGES}


CLASSES = message_classes()
CHANNEL = grpc.insecure_channel("unix:" + sys.argv[1])


def ask(method, **fields):
    request, response = (CLASSES[name] for name in METHODS.get(method, ("Empty", "Empty")))
    stub = CHANNEL.unary_unary(SERVICE + method, request.SerializeToString, response.FromString)
    return stub(request(**fields))


def kubectl(context, *arguments):
    return subprocess.check_output(["kubectl", "--context", context, *arguments])


def items(context, kind):
    return json.loads(kubectl(context, "get", kind, "-o", "json"))["items"]


def call(*words):
    for method, fields in zip(words[::2], words[1::2]):
        try:
            print(json.dumps(json_format.MessageToDict(ask(method, **json.loads(fields))), sort_keys=True))
        except grpc.RpcError as error:
            print(error.code().name, error.details() or "")


def loop(context):
    ask("Refresh")
    (group,) = ask("NodeGroups").nodeGroups
    nodes = [{"providerID": node["spec"]["providerID"], "name": node["metadata"]["name"]} for node in items(context, "nodes")]
    own = [node for node in nodes if ask("NodeGroupForNode", node=node).nodeGroup.id == group.id]
    listed = {instance.id for instance in ask("NodeGroupNodes", id=group.id).instances}
    assert own and {node["providerID"] for node in own} <= listed, (own, listed)
    size = ask("NodeGroupTargetSize", id=group.id).targetSize
    if size != len(own):
        return
    pods = items(context, "pods")
    waits = any(condition.get("reason") == "Unschedulable" for pod in pods for condition in pod["status"].get("conditions", []))
    empty = [node for node in own if all(pod["spec"].get("nodeName") != node["name"] for pod in pods)]
    if waits and size < group.maxSize:
        ask("NodeGroupIncreaseSize", id=group.id, delta=1)
        print("grow")
    elif empty and size > group.minSize:
        kubectl(context, "taint", "node", empty[0]["name"], "ToBeDeletedByClusterAutoscaler=1:NoSchedule")
        ask("NodeGroupDeleteNodes", id=group.id, nodes=empty[:1])
        print("remove", empty[0]["name"])


def template(context):
    import kubernetes
    import requests

    (group,) = ask("NodeGroups").nodeGroups
    answer = ask("NodeGroupTemplateNodeInfo", id=group.id)
    assert answer.nodeInfo == answer.nodeBytes
    api = kubernetes.client.Configuration()
    kubernetes.config.load_kube_config(context=context, client_configuration=api)
    envelope = CLASSES["Unknown"](typeMeta={"apiVersion": "v1", "kind": "Node"}, raw=answer.nodeBytes)
    session = requests.Session()
    session.trust_env = False
    response = session.post(
        api.host + "/api/v1/nodes?dryRun=All", data=b"k8s\0" + envelope.SerializeToString(), verify=api.ssl_ca_cert,
        cert=(api.cert_file, api.key_file), headers={"Content-Type": "application/vnd.kubernetes.protobuf", "Accept": "application/json"})
    assert response.status_code == 201, response.text
    node = response.json()
    real = next(node for node in items(context, "nodes") if node["metadata"]["labels"]["slipway.dev/pool"] == group.id)
    labels = node["metadata"]["labels"]
    assert labels.pop("kubernetes.io/hostname") == node["metadata"]["name"]
    assert labels and labels.items() <= real["metadata"]["labels"].items(), (labels, real["metadata"]["labels"])
    for resource in "cpu", "memory", "pods":
        told, has = (kubernetes.utils.parse_quantity(one["status"]["allocatable"][resource]) for one in (node, real))
        assert abs(told - has) <= has / 100, (resource, told, has)
    assert node["status"]["conditions"][0]["type"] == "Ready"


{"call": call, "loop": loop, "template": template}[sys.argv[2]](*sys.argv[3:])
