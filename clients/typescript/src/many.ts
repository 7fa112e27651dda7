// How many submissions are sent and awaited with few requests.
import type { components } from "./schema.js";

type Schemas = components["schemas"];
type Summary = Schemas["SubmissionSummary"];
export type Progress = (ended: number, total: number) => void;

/** The requests that a wait needs. */
interface Reader {
  page(after?: string): Promise<Schemas["SubmissionList"]>;
  one(id: string, waitSeconds: number): Promise<Summary>;
}

/** Submissions that one request has read, newest first. `after` is the cursor of their page. */
interface Group {
  after?: string;
  byId: Map<string, Summary>;
}

// The service takes more, but it commits a batch within a time limit, and proxies often refuse a body above 1 MiB.
const BATCH_ITEMS = 100;
const BATCH_BYTES = 1_000_000;
const PROGRESS_SECONDS = 3;
/** After so many reads without news, all pages are read again, so that a slow submission hides no other's progress. */
const IDLE_READS = 10;

export function isUnfinished({ state }: Summary): boolean {
  return state === "pending" || state === "judging";
}

/** The items from `start` on that fit one batch; at least one. */
export function nextBatch<Item>(all: readonly Item[], start: number): Item[] {
  const items: Item[] = [];
  let size = 0;
  for (const item of all.slice(start, start + BATCH_ITEMS)) {
    size += Buffer.byteLength(JSON.stringify(item));
    if (items.length > 0 && size > BATCH_BYTES) break;
    items.push(item);
  }
  return items;
}

/** Reads all submissions once, and then only the oldest page that has unfinished ones, until none is left. */
export async function awaitAll(ids: string[], reader: Reader, onProgress?: Progress): Promise<Summary[]> {
  const total = new Set(ids).size;
  const ended = new Map<string, Summary>();
  let stack: { after?: string; ids: string[] }[] = [{ ids }];
  let idleReads = 0;
  for (let next = stack.pop(); next; next = stack.pop()) {
    const endedBefore = ended.size;
    let awaited: string | undefined;
    for (const { after, byId } of await read(reader, next.ids, next.after)) {
      for (const [id, one] of byId) if (!isUnfinished(one)) ended.set(id, one);
      const unfinished = [...byId.keys()].filter((id) => !ended.has(id));
      if (unfinished.length === 0) continue;
      stack.push({ after, ids: unfinished });
      // The newest of a page is likely to end last.
      awaited = unfinished[0];
    }
    idleReads = ended.size === endedBefore ? idleReads + 1 : 0;
    if (idleReads === IDLE_READS) {
      stack = [{ ids: ids.filter((id) => !ended.has(id)) }];
      idleReads = 0;
    }
    onProgress?.(ended.size, total);
    if (awaited) await reader.one(awaited, PROGRESS_SECONDS);
  }
  return ids.map((id) => ended.get(id) as Summary);
}

/** Finds submissions in the list, which has no filter for ids, for as long as that can save requests. */
async function read(reader: Reader, ids: string[], start?: string): Promise<Group[]> {
  const missing = new Set([...ids].sort().reverse());
  const oldest = [...missing].at(-1) ?? "";
  const groups: Group[] = [];
  let after = start;
  let uselessPages = 0;
  while (missing.size > uselessPages + 1) {
    const { items, next } = await reader.page(after);
    const byId = new Map(items.filter(({ id }) => missing.has(id)).map((one) => [one.id, one]));
    groups.push({ after, byId });
    for (const id of byId.keys()) missing.delete(id);
    if (byId.size === 0) uselessPages++;
    // Ids sort by time.
    if (!next || items.some(({ id }) => id < oldest)) break;
    after = next;
  }
  // These lie far back, or are in no list, like a shadow. An unknown id throws here.
  for (const id of missing) groups.push({ byId: new Map([[id, await reader.one(id, 0)]]) });
  return groups;
}
