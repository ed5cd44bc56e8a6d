"""Takes fields out of responses, or renames them, as a later version of the API might."""

from dataclasses import dataclass

from checks import Object
from project import KINDS


@dataclass
class FieldChange:
    """A field is named like `server.public_net.ipv4`, whether the response has one server or a list."""

    fields: list[str]
    # Whether all other fields are changed, instead of these.
    others: bool = False
    renames: bool = False

    def apply(self, body: Object) -> Object:
        result = {}
        for key, value in body.items():
            self.put(result, key, value, key[:-1] if key in (*KINDS, "actions") else key)
        return result

    def put(self, result: Object, key: str, value: object, path: str) -> None:
        if self.others and path in self.fields:
            result[key] = value
        elif self.affects(path):
            if self.renames:
                result[f"former_{key}"] = value
        else:
            result[key] = self.inside(value, path)

    def affects(self, path: str) -> bool:
        if self.others:
            return not any(field.startswith(f"{path}.") for field in self.fields)
        return path in self.fields

    def inside(self, value: object, path: str) -> object:
        if isinstance(value, list):
            return [self.inside(item, path) for item in value]
        if not isinstance(value, dict):
            return value
        result = {}
        for key, member in value.items():
            self.put(result, key, member, f"{path}.{key}")
        return result
