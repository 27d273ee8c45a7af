"""A small KMIP client that can send anything, and that checks the form of every answer."""

import socket
import struct
import time
import uuid
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from enum import IntEnum
from typing import Any

import pytest

Version = tuple[int, int]
V10, V11, V12, V13, V14, V20 = (1, 0), (1, 1), (1, 2), (1, 3), (1, 4), (2, 0)
VERSIONS = (V10, V11, V12, V13, V14, V20)


def _numbers(name: str, table: str) -> Any:
    pairs = (entry.split("=") for entry in table.split())
    return IntEnum(name, {word: int(number, 16) for word, number in pairs})


# The last two bytes of each tag. The first is 0x42.
Tag = _numbers(
    "Tag",
    """ActivationDate=01 ApplicationData=02 ApplicationNamespace=03 ApplicationSpecificInformation=04
    AsynchronousIndicator=07 Attribute=08 AttributeIndex=09 AttributeName=0a AttributeValue=0b Authentication=0c
    BatchCount=0d BatchErrorContinuationOption=0e BatchItem=0f BlockCipherMode=11 CommonTemplateAttribute=1f
    CompromiseDate=20 ContactInformation=22 CriticalityIndicator=26 CryptographicAlgorithm=28 CryptographicLength=2a
    CryptographicParameters=2b CryptographicUsageMask=2c DeactivationDate=2f Digest=34 DigestValue=35
    HashingAlgorithm=38 InitialDate=39 IV=3d Key=3f KeyBlock=40 KeyFormatType=42 KeyMaterial=43 KeyValue=45
    KeyWrappingData=46 KeyWrappingSpecification=47 LastChangeDate=48 Link=4a LinkType=4b LinkedObjectIdentifier=4c
    MaximumItems=4f MaximumResponseSize=50 MessageExtension=51 Name=53 NameType=54 NameValue=55 ObjectGroup=56
    ObjectType=57 Operation=5c OperationPolicyName=5d PaddingMethod=5f PrivateKeyTemplateAttribute=65
    PrivateKeyUniqueIdentifier=66 ProtocolVersion=69 Major=6a Minor=6b PublicKey=6d PublicKeyTemplateAttribute=6e
    PublicKeyUniqueIdentifier=6f QueryFunction=74 RequestHeader=77 RequestMessage=78 RequestPayload=79
    ResponseHeader=7a ResponseMessage=7b ResponsePayload=7c ResultMessage=7d ResultReason=7e ResultStatus=7f
    RevocationMessage=80 RevocationReason=81 RevocationReasonCode=82 SecretData=85 SecretDataType=86
    ServerInformation=88 State=8d StorageStatusMask=8e SymmetricKey=8f TemplateAttribute=91 TimeStamp=92
    UniqueBatchItemID=93 UniqueIdentifier=94 UsageLimits=95 VendorIdentification=9d ObjectGroupMember=ac
    DigitalSignatureAlgorithm=ae Data=c2 SignatureData=c3 RandomIV=c5 TagLength=ce OffsetItems=d4 LocatedItems=d5
    InitIndicator=d7 StreamingCapability=ef AsynchronousCapability=f0 AttestationCapability=f1
    CapabilityInformation=f7 BatchUndoCapability=f9 BatchContinueCapability=fa AdditionalData=fe
    AuthenticatedEncryptionTag=ff SaltLength=100 MaskGeneratorHashingAlgorithm=102 DigestedData=107 Sensitive=120
    Extractable=122 Attributes=125 CommonAttributes=126 PrivateKeyAttributes=127 PublicKeyAttributes=128
    ServerVersion=12f ProductName=131 ClusterInfo=134 AttributeReference=13b CurrentAttribute=13c NewAttribute=13d
    Ephemeral=154 OriginalCreationDate=bc RNGParameters=d9 RNGAlgorithm=da RandomNumberGenerator=de AlwaysSensitive=121
    NeverExtractable=123 ShortUniqueIdentifier=136 ProtectionStorageMask=15e ProtectionStorageMasks=15f
    ClientCorrelationValue=105 BatchOrderOption=10 CompromiseOccurrenceDate=21 Credential=23 CredentialType=24
    CredentialValue=25 KeyCompressionType=41 LeaseTime=49 Offset=58 OpaqueDataType=59 OpaqueDataValue=5a OpaqueObject=5b
    ProcessStartDate=67 ProtectStopDate=68 Template=90 Username=99 VendorExtension=9c Fresh=a8 KeyValueLocation=b8
    KeyValueLocationValue=b9 KeyValueLocationType=ba KeyValuePresent=bb AlternativeName=bf AlternativeNameValue=c0
    AlternativeNameType=c1 AttestationCapableIndicator=d3 ProfileInformation=eb ProfileName=ec Description=fc
    Comment=fd ServerCorrelationValue=106""",
)
Operation = _numbers(
    "Operation",
    """Create=1 CreateKeyPair=2 Register=3 ReKey=4 Locate=8 Get=a GetAttributes=b GetAttributeList=c AddAttribute=d
    ModifyAttribute=e DeleteAttribute=f Activate=12 Revoke=13 Destroy=14 Query=18 DiscoverVersions=1e Encrypt=1f
    Decrypt=20 Sign=21 Check=9 ObtainLease=10 DeriveKey=5 Archive=15""",
)
Reason = _numbers(
    "Reason",
    """ItemNotFound=1 ResponseTooLarge=2 AuthenticationNotSuccessful=3 InvalidMessage=4 OperationNotSupported=5
    MissingData=6 InvalidField=7 FeatureNotSupported=8 CryptographicFailure=a IllegalOperation=b PermissionDenied=c
    KeyFormatTypeNotSupported=10 MultiValuedAttribute=1e AttributeInstanceNotFound=20 AttributeNotFound=21
    AttributeSingleValued=23 InvalidObjectType=30 GeneralFailure=100 ApplicationNamespaceNotSupported=f
    ProtectionStorageUnavailable=44 IncompatibleCryptographicUsageMask=29""",
)
LAST_TAG = {V10: 0xA1, V11: 0xB7, V12: 0xD3, V13: 0xF7, V14: 0x124, V20: 0x165}
REMOVED_IN_V20 = (Tag.AttributeIndex, Tag.OperationPolicyName, Tag.TemplateAttribute)

STRUCTURE, INTEGER, ENUMERATION, BOOLEAN, TEXT, BYTES, DATE, INTERVAL, EXTENDED_DATE = 1, 2, 5, 6, 7, 8, 9, 10, 11
_NUMBER_FORMATS = {INTEGER: ">i", ENUMERATION: ">I", BOOLEAN: ">Q", DATE: ">q", INTERVAL: ">I", EXTENDED_DATE: ">q"}
SYMMETRIC_KEY, PUBLIC_KEY, PRIVATE_KEY, TEMPLATE, SECRET_DATA, OPAQUE_OBJECT = 2, 3, 4, 6, 7, 8
PRE_ACTIVE, ACTIVE, DEACTIVATED, COMPROMISED = 1, 2, 3, 4
AES, RSA = 3, 4
SIGN, VERIFY, ENCRYPT, DECRYPT = 1, 2, 4, 8
RAW, OPAQUE = 1, 2


@dataclass(frozen=True)
class Item:
    """One item of the encoding. The value of a structure is a tuple of items."""

    tag: int
    kind: int
    value: Any

    def __bytes__(self) -> bytes:
        if self.kind == STRUCTURE:
            body = b"".join(bytes(child) for child in self.value)
        elif self.kind in _NUMBER_FORMATS:
            body = struct.pack(_NUMBER_FORMATS[self.kind], self.value)
        else:
            body = self.value.encode() if self.kind == TEXT else self.value
        return struct.pack(">BHBI", 0x42, self.tag, self.kind, len(body)) + body + bytes(-len(body) % 8)

    @property
    def tags(self) -> list[int]:
        return [child.tag for child in self.value]

    def all(self, tag: int) -> list["Item"]:
        return [child for child in self.value if child.tag == tag]

    def values(self, tag: int) -> list[Any]:
        return [child.value for child in self.all(tag)]

    def one(self, *path: int) -> "Item":
        found = self
        for tag in path:
            [found] = found.all(tag)
        return found

    def __getitem__(self, tag: int) -> Any:
        return self.one(tag).value


@dataclass(frozen=True)
class Enum:
    """Marks a number as an Enumeration."""

    number: int


@dataclass(frozen=True)
class Date:
    """Marks seconds since 1970 as a Date-Time."""

    seconds: float


@dataclass(frozen=True)
class Interval:
    """Marks seconds as an Interval."""

    seconds: int


def item(tag: int, value: Any) -> Item:
    """Makes an item whose type follows from the value. A list of items gives a structure."""
    if isinstance(value, Enum):
        return Item(tag, ENUMERATION, value.number)
    if isinstance(value, Date):
        return Item(tag, DATE, int(value.seconds))
    if isinstance(value, Interval):
        return Item(tag, INTERVAL, value.seconds)
    if isinstance(value, list | tuple):
        return Item(tag, STRUCTURE, tuple(value))
    return Item(tag, {bool: BOOLEAN, int: INTEGER, str: TEXT, bytes: BYTES}[type(value)], value)


def fields(**values: Any) -> list[Item]:
    """Makes items from the names of their tags."""
    return [item(Tag[name], value) for name, value in values.items()]


def parse(data: bytes, version: Version) -> Iterator[Item]:
    while data:
        first, tag, kind, length = struct.unpack_from(">BHBI", data)
        body = data[8 : 8 + length]
        data = data[8 + length + -length % 8 :]
        assert first == 0x42 and tag <= LAST_TAG[version], f"KMIP {version} lacks the tag {tag:#x}"
        assert version < V20 or tag not in REMOVED_IN_V20, f"KMIP 2.0 lacks the tag {tag:#x}"
        if kind == STRUCTURE:
            yield Item(tag, kind, tuple(parse(body, version)))
        elif kind in _NUMBER_FORMATS:
            yield Item(tag, kind, struct.unpack(_NUMBER_FORMATS[kind], body)[0])
        else:
            yield Item(tag, kind, body.decode() if kind == TEXT else body)


def version_item(version: Version) -> Item:
    return item(Tag.ProtocolVersion, fields(Major=version[0], Minor=version[1]))


def batch_item(operation: str, *payload: Item, **further: Any) -> Item:
    return item(Tag.BatchItem, fields(Operation=Enum(Operation[operation]), **further, RequestPayload=payload))


def request(version: Version, items: Sequence[Item], **header: Any) -> bytes:
    head = item(Tag.RequestHeader, [version_item(version), *fields(**{**header, "BatchCount": len(items)})])
    return bytes(item(Tag.RequestMessage, [head, *items]))


def name(text: str) -> tuple[str, Any]:
    """The attribute Name."""
    return "Name", fields(NameValue=text, NameType=Enum(1))


def from_now(seconds: float) -> Date:
    return Date(time.time() + seconds)


def fresh() -> str:
    """A text that no other object has."""
    return uuid.uuid4().hex


def outcome(answer: Item) -> str:
    """Returns "Success", or the name of a batch item's Result Reason."""
    return Reason(answer[Tag.ResultReason]).name if answer[Tag.ResultStatus] else "Success"


def outcomes(answers: Sequence[Item]) -> list[str]:
    return [outcome(answer) for answer in answers]


class KMIPError(Exception):
    """Its text begins with the name of the Result Reason."""


def refused(reason: str) -> Any:
    """Expects that a call fails with this Result Reason."""
    return pytest.raises(KMIPError, match=f"^{reason}: ")


class Client:
    """Speaks one version. An attribute is a pair of its name in KMIP 1.x and its value, in every version."""

    def __init__(self, connection: socket.socket, version: Version = V14) -> None:
        self.connection = connection
        self.version = version
        self.last_size = 0

    def speaking(self, version: Version) -> "Client":
        return Client(self.connection, version)

    def _receive(self, count: int) -> bytes:
        data = b""
        while len(data) < count:
            if not (part := self.connection.recv(count - len(data))):
                raise ConnectionError("the server has closed the connection")
            data += part
        return data

    def send(self, message: bytes) -> list[Item]:
        """Returns the batch items of the answer, which must be in this client's version."""
        self.connection.sendall(message)
        head = self._receive(8)
        self.last_size = 8 + int.from_bytes(head[4:])
        [response] = parse(head + self._receive(self.last_size - 8), self.version)
        header, *answers = response.value
        assert header.tags == [Tag.ProtocolVersion, Tag.TimeStamp, Tag.BatchCount]
        assert (header.one(Tag.ProtocolVersion), header[Tag.BatchCount]) == (version_item(self.version), len(answers))
        return answers

    def batch(self, *items: Item, **header: Any) -> list[Item]:
        return self.send(request(self.version, items, **header))

    def call(self, operation: str, *payload: Item, **named: Any) -> Item:
        """Returns the payload of the answer. Named fields come first."""
        [answer] = self.batch(batch_item(operation, *fields(**named), *payload))
        if outcome(answer) != "Success":
            raise KMIPError(f"{outcome(answer)}: {answer[Tag.ResultMessage]}")
        assert answer.tags == [Tag.Operation, Tag.ResultStatus, Tag.ResponsePayload]
        return answer.one(Tag.ResponsePayload)

    def attribute(self, attribute_name: str, value: Any, index: int = 0) -> Item:
        if self.version < V20:
            position = fields(AttributeIndex=index) if index else []
            return item(Tag.Attribute, fields(AttributeName=attribute_name) + position + fields(AttributeValue=value))
        if "-" not in attribute_name:
            return item(Tag[attribute_name.replace(" ", "")], value)
        return item(Tag.Attribute, [*self.reference(attribute_name).value, item(Tag.AttributeValue, value)])

    def reference(self, attribute_name: str) -> Item:
        if self.version < V20:
            return item(Tag.AttributeName, attribute_name)
        if "-" not in attribute_name:
            return item(Tag.AttributeReference, Enum(0x420000 + Tag[attribute_name.replace(" ", "")]))
        vendor, own_name = attribute_name.split("-", 1)
        return item(Tag.AttributeReference, fields(VendorIdentification=vendor, AttributeName=own_name))

    def template(self, *attributes: tuple[str, Any], of: str = "") -> Item:
        """`of` is Common, PrivateKey or PublicKey for the templates of a pair."""
        tag = Tag[of + ("TemplateAttribute" if self.version < V20 else "Attributes")]
        return item(tag, [self.attribute(*attribute) for attribute in attributes])

    def creation(self, *attributes: tuple[str, Any], bits: int = 256) -> list[Item]:
        """The payload of Create for an AES key."""
        template = self.template(("Cryptographic Algorithm", Enum(AES)), ("Cryptographic Length", bits), *attributes)
        return [*fields(ObjectType=Enum(SYMMETRIC_KEY)), template]

    def create(self, *attributes: tuple[str, Any], bits: int = 256) -> str:
        return self.call("Create", *self.creation(*attributes, bits=bits))[Tag.UniqueIdentifier]

    def register(self, key: bytes, *attributes: tuple[str, Any], **block: Any) -> str:
        """Registers an AES key. `block` replaces or adds fields of its Key Block."""
        usual = {"KeyFormatType": Enum(RAW), "KeyValue": fields(KeyMaterial=key)}
        usual |= {"CryptographicAlgorithm": Enum(AES), "CryptographicLength": 8 * len(key)}
        content = item(Tag.SymmetricKey, fields(KeyBlock=fields(**usual | block)))
        answer = self.call("Register", self.template(*attributes), content, ObjectType=Enum(SYMMETRIC_KEY))
        return answer[Tag.UniqueIdentifier]

    def register_secret(self, secret: bytes, *attributes: tuple[str, Any]) -> str:
        block = fields(KeyFormatType=Enum(OPAQUE), KeyValue=fields(KeyMaterial=secret))
        content = item(Tag.SecretData, fields(SecretDataType=Enum(1), KeyBlock=block))
        answer = self.call("Register", self.template(*attributes), content, ObjectType=Enum(SECRET_DATA))
        return answer[Tag.UniqueIdentifier]

    def register_opaque(self, data: bytes, *attributes: tuple[str, Any]) -> str:
        content = item(Tag.OpaqueObject, fields(OpaqueDataType=Enum(0x80000001), OpaqueDataValue=data))
        answer = self.call("Register", self.template(*attributes), content, ObjectType=Enum(OPAQUE_OBJECT))
        return answer[Tag.UniqueIdentifier]

    def create_pair(self, private_mask: int, public_mask: int, *common: tuple[str, Any]) -> list[str]:
        """Returns the IDs of the private and the public half of an RSA key."""
        shared = self.template(
            ("Cryptographic Algorithm", Enum(RSA)), ("Cryptographic Length", 2048), *common, of="Common"
        )
        private = self.template(("Cryptographic Usage Mask", private_mask), of="PrivateKey")
        public = self.template(("Cryptographic Usage Mask", public_mask), of="PublicKey")
        return [half.value for half in self.call("CreateKeyPair", shared, private, public).value]

    def rekey(self, identifier: str, *attributes: tuple[str, Any], **options: Any) -> str:
        answer = self.call("ReKey", self.template(*attributes), UniqueIdentifier=identifier, **options)
        return answer[Tag.UniqueIdentifier]

    def add(self, identifier: str, attribute_name: str, value: Any, operation: str = "AddAttribute") -> None:
        new = self.attribute(attribute_name, value)
        self.call(operation, new if self.version < V20 else item(Tag.NewAttribute, [new]), UniqueIdentifier=identifier)

    def modify(self, identifier: str, attribute_name: str, value: Any) -> None:
        self.add(identifier, attribute_name, value, "ModifyAttribute")

    def destroy(self, identifier: str) -> None:
        self.call("Destroy", UniqueIdentifier=identifier)

    def get(self, identifier: str, **options: Any) -> bytes:
        content = self.call("Get", UniqueIdentifier=identifier, **options).value[-1]
        return content.one(Tag.KeyBlock, Tag.KeyValue)[Tag.KeyMaterial]

    def search(self, *attributes: tuple[str, Any]) -> list[Item]:
        """The attributes as the payload of Locate has them."""
        template = self.template(*attributes)
        return list(template.value) if self.version < V20 else [template]

    def locate(self, *attributes: tuple[str, Any], **options: Any) -> list[str]:
        return self.call("Locate", *self.search(*attributes), **options).values(Tag.UniqueIdentifier)

    def attributes(self, identifier: str, *names: str) -> list[Item]:
        answer = self.call("GetAttributes", *map(self.reference, names), UniqueIdentifier=identifier)
        return answer.all(Tag.Attribute) if self.version < V20 else list(answer[Tag.Attributes])

    def values(self, identifier: str, attribute_name: str) -> list[Any]:
        found = self.attributes(identifier, attribute_name)
        return [entry[Tag.AttributeValue] if entry.tag == Tag.Attribute else entry.value for entry in found]

    def activate(self, identifier: str) -> str:
        return self.call("Activate", UniqueIdentifier=identifier)[Tag.UniqueIdentifier]

    def revoke(self, identifier: str, code: int = 1) -> None:
        self.call("Revoke", UniqueIdentifier=identifier, RevocationReason=fields(RevocationReasonCode=Enum(code)))
