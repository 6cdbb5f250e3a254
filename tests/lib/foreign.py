"""Values of a module that does not exist, in the place of a type that Banyan lacks."""
import string

NAME = "latertype"


def module_id(name: str) -> bytes:
    """Returns the eight bytes with which RDB names a module's type, in its version 0."""
    letters = string.ascii_uppercase + string.ascii_lowercase + string.digits + "-_"
    number = sum(letters.index(letter) << 58 - 6 * place for place, letter in enumerate(name))
    return number.to_bytes(8, "big")


def with_checksum(data: bytes) -> bytes:
    crc = 0
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x95AC9329AC4BC9B5 if crc & 1 else 0)
    return data + crc.to_bytes(8, "little")


VALUE = b"\x81" + module_id(NAME) + b"\x02\x01\x00"  # one unsigned number
PAYLOAD = with_checksum(b"\x07" + VALUE + b"\x0a\x00")


def snapshot_with(key: bytes) -> bytes:
    return with_checksum(b"REDIS0010\xfe\x00\x07" + bytes([len(key)]) + key + VALUE + b"\xff")
