"""A reader of encrypted files that follows storage/crypt/DESIGN.md, and shares no code with Helenus.

    reader.py decrypt KEYFILE FROM TO     makes a plain copy of a folder
    reader.py nonces KEYFILE FOLDER...    fails if two different blocks in the folders have the same nonce
"""

import sys
from collections.abc import Iterator
from pathlib import Path

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.kdf.hkdf import HKDF

MAGIC = b"\0\0HELENUS-AESGCM"
HEADER, COPY, NONCE, SECTOR, SECTOR_DATA = 512, 256, 12, 512, 482


def hkdf(secret: bytes, salt: bytes | None, info: bytes, length: int) -> bytes:
    return HKDF(SHA256(), length, salt, info).derive(secret)


def unseal(key: bytes, sealed: bytes, associated: bytes | None) -> bytes:
    return AESGCM(key).decrypt(sealed[:NONCE], sealed[NONCE:], associated)


def crc32c(data: bytes) -> int:
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ 0x82F63B78 * (crc & 1)
    return crc ^ 0xFFFFFFFF


def operator_key(file: Path) -> bytes:
    lines = (line.strip() for line in file.read_bytes().splitlines())
    (key,) = (line for line in lines if line and not line.startswith(b"#"))
    return key


def sound_header(stored: bytes) -> bytes:
    """Returns the first copy of the header whose checksum is right."""
    for copy in (stored[:COPY], stored[COPY:HEADER]):
        if crc32c(copy[:-4]).to_bytes(4, "big") == copy[-4:] and copy[16] == 1:
            return copy
    raise ValueError("the header is damaged")


def file_key(key: bytes, header: bytes) -> bytes:
    name, wrapped = header[52:][: header[50]], header[52 + header[50] :][: header[51]]
    if name.decode() != "key-" + hkdf(key, None, b"helenus key name", 8).hex():
        raise ValueError(f"the key {name.decode()} is needed")
    data_key = unseal(hkdf(key, None, b"helenus key wrapping", 32), wrapped, None)
    return hkdf(data_key, header[18:50], header[:18], 32)


def blocks(stored: bytes) -> list[bytes]:
    size = 1 << sound_header(stored)[17]
    return [stored[at : at + size] for at in range(HEADER, len(stored), size)]


def decrypt(key: bytes, stored: bytes) -> bytes:
    if not stored.startswith(MAGIC):
        return stored
    header = sound_header(stored)
    own_key, sectors = file_key(key, header), 1 << header[17] == SECTOR
    parts = []
    for number, block in enumerate(blocks(stored)):
        if sectors and block == bytes(SECTOR):
            parts.append(b"")
            continue
        try:
            plain = unseal(own_key, block, number.to_bytes(8, "big"))
        except InvalidTag:
            raise ValueError(f"block {number} is not authentic") from None
        parts.append(plain[2:][: int.from_bytes(plain[:2], "big")] if sectors else plain)
    if sectors:
        parts[:-1] = [part.ljust(SECTOR_DATA, b"\0") for part in parts[:-1]]
    return b"".join(parts)


def files(folder: Path) -> Iterator[Path]:
    return (file for file in sorted(folder.rglob("*")) if file.is_file())


def copy_plain(key: bytes, source: Path, target: Path) -> None:
    for file in files(source):
        copy = target / file.relative_to(source)
        copy.parent.mkdir(parents=True, exist_ok=True)
        copy.write_bytes(decrypt(key, file.read_bytes()))


def check_nonces(key: bytes, folders: list[Path]) -> None:
    """An unchanged block may be in several folders. The check is stricter than GCM needs, because it ignores that files have different keys."""
    seen: dict[bytes, bytes] = {}
    versions: dict[tuple[bytes, int], set[bytes]] = {}
    for file in (file for folder in folders for file in files(folder)):
        stored = file.read_bytes()
        if not stored.startswith(MAGIC):
            continue
        decrypt(key, stored)
        salt = sound_header(stored)[18:50]
        for number, block in enumerate(blocks(stored)):
            if seen.setdefault(block[:NONCE], block) != block:
                raise ValueError(f"{file}: block {number} repeats a nonce")
            versions.setdefault((salt, number), set()).add(block[:NONCE])
    print(len(seen), "nonces;", sum(len(nonces) > 1 for nonces in versions.values()), "blocks were written more than once")


def main(verb: str, key_file: str, *folders: str) -> None:
    key, paths = operator_key(Path(key_file)), [Path(folder) for folder in folders]
    if verb == "decrypt":
        copy_plain(key, *paths)
    else:
        check_nonces(key, paths)


if __name__ == "__main__":
    main(*sys.argv[1:])
