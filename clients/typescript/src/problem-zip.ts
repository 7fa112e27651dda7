// Packs a problem for its upload.
import { constants, readdir, readFile, readlink, stat } from "node:fs/promises";
import { join } from "node:path";
import { type Zippable, zipSync } from "fflate";

type Content = string | Uint8Array;
/** The path of a folder or zip, the files' contents by name, or the input and the expected output of each case. */
export type ProblemFiles = string | Readonly<Record<string, Content>> | readonly (readonly [Content, Content])[];

const UNIX_LINK = { os: 3, attrs: (constants.S_IFLNK | 0o777) << 16 };

/** The zip of a folder, of texts by name, or of pairs as 1.in, 1.out and so on. A file is taken for a zip. */
export async function problemZip(files: ProblemFiles): Promise<Uint8Array> {
  if (typeof files === "string") {
    return (await stat(files)).isDirectory() ? zipSync(await entriesOf(files)) : readFile(files);
  }
  const entries: Zippable = {};
  if (Array.isArray(files)) {
    for (const [index, [input, output]] of files.entries()) {
      addFile(entries, `${index + 1}.in`, input);
      addFile(entries, `${index + 1}.out`, output);
    }
  } else {
    for (const [name, content] of Object.entries(files)) addFile(entries, name, content);
  }
  return zipSync(entries);
}

/** Node would silently replace half of a surrogate pair, and so change the test data. */
function addFile(entries: Zippable, name: string, content: Content): void {
  if ([name, content].some((text) => typeof text === "string" && !text.isWellFormed())) {
    throw new TypeError(`the name or text of ${JSON.stringify(name)} has half of a surrogate pair; remove it`);
  }
  entries[name] = Buffer.from(content);
}

async function entriesOf(folder: string): Promise<Zippable> {
  const entries: Zippable = {};
  for (const entry of await readdir(folder, { withFileTypes: true })) {
    // Of the hidden files, the service reads only this one.
    if (entry.name.startsWith(".") && entry.name !== ".timelimit") continue;
    const path = join(folder, entry.name);
    // A link stays a link, so that no file from outside the folder is sent.
    if (entry.isSymbolicLink()) entries[entry.name] = [await readlink(path, "buffer"), UNIX_LINK];
    else if (entry.isDirectory()) entries[entry.name] = await entriesOf(path);
    else if (entry.isFile()) entries[entry.name] = await readFile(path);
    else throw new TypeError(`${path} is not a regular file; remove it`);
  }
  return entries;
}
