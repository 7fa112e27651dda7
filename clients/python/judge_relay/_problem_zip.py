"""Packs a problem for its upload."""

import io
import os
import stat
from collections.abc import Mapping, Sequence
from pathlib import Path
from zipfile import ZIP_DEFLATED, ZipFile, ZipInfo

from ._errors import refuse_half_characters

ProblemFiles = str | os.PathLike[str] | Mapping[str, str | bytes] | Sequence[tuple[str | bytes, str | bytes]]


def problem_zip(files: ProblemFiles) -> bytes:
    """The zip of a folder, of texts by name, or of pairs as 1.in, 1.out and so on. A file is taken for a zip."""
    buffer = io.BytesIO()
    with ZipFile(buffer, "w", ZIP_DEFLATED, strict_timestamps=False) as archive:
        if isinstance(files, Mapping):
            for name, content in files.items():
                _add_file(archive, name, content)
        elif not isinstance(files, str | os.PathLike):
            for number, (given, expected) in enumerate(files, 1):
                _add_file(archive, f"{number}.in", given)
                _add_file(archive, f"{number}.out", expected)
        elif Path(files).is_dir():
            _add_folder(archive, Path(files), "")
        else:
            return Path(files).read_bytes()
    return buffer.getvalue()


def _add_file(archive: ZipFile, name: str, content: str | bytes) -> None:
    refuse_half_characters(f"the file name {name!r}", name)
    refuse_half_characters(f"the text of {name}", content)
    archive.writestr(name, content)


def _add_folder(archive: ZipFile, folder: Path, prefix: str) -> None:
    for path in sorted(folder.iterdir()):
        name = prefix + path.name
        # Of the hidden files, the service reads only this one.
        if path.name.startswith(".") and path.name != ".timelimit":
            continue
        # Python reads a name that is not UTF-8 as halves of surrogate pairs.
        refuse_half_characters(f"the file name {name!r}", name)
        if path.is_symlink():
            # A link stays a link, so that no file from outside the folder is sent.
            link = ZipInfo(name)
            link.create_system = 3  # Unix
            link.external_attr = (stat.S_IFLNK | 0o777) << 16
            archive.writestr(link, path.readlink().as_posix())
        elif path.is_dir():
            _add_folder(archive, path, f"{name}/")
        elif path.is_file():
            archive.write(path, name)
        else:
            raise ValueError(f"{path} is not a regular file; remove it")
