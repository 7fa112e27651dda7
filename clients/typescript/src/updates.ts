// Decides what an event changes in a site's row, by the rule in docs/guides/events.md.
import type { components } from "./schema.js";

type Schemas = components["schemas"];
type Event = Schemas["Event"];
type Submission = Schemas["SubmissionSummary"];
/** The fields that an event of a submission can contain. */
type Data = Partial<Schemas["SubmissionJudgedData"] & Schemas["SubmissionCancelledData"]>;

/** What to store in your row of a submission. Store all of it in one statement. */
export interface RowUpdate {
  state: string;
  verdict: string | null;
  score: number | null;
  max_score: number | null;
  groups: Schemas["GroupScore"][] | null;
  time_max_ms: number | null;
  time_total_ms: number | null;
  memory_max_bytes: number | null;
  excluded: boolean;
  marker: string;
}

/** Each of these returns undefined if there's no such submission. */
export interface Lookups {
  byId(id: string): Promise<Submission | undefined>;
  byExternalId(externalId: string): Promise<Submission | undefined>;
}

const STATE_AFTER = new Map([
  ["SubmissionJudged", "judged"],
  ["SubmissionParked", "parked"],
]);

/** How far a row has followed its submission. Sites store its text, which is the same in the Python client. */
class Marker {
  constructor(
    readonly submissionId: string,
    readonly sequence: number,
    readonly timeMs: number,
  ) {}

  static parse(text: string): Marker {
    const parts = /^([^:]+):(\d+):(\d+)$/.exec(text);
    if (!parts) {
      throw new TypeError(`"${text}" isn't a marker; pass the marker of the row's last update, or null at first`);
    }
    return new Marker(parts[1], Number(parts[2]), Number(parts[3]));
  }

  toString(): string {
    return `${this.submissionId}:${this.sequence}:${this.timeMs}`;
  }

  covers(other: Marker): boolean {
    return this.submissionId === other.submissionId && this.sequence >= other.sequence && this.timeMs >= other.timeMs;
  }

  follows(other: Marker): boolean {
    return this.submissionId === other.submissionId && this.sequence > other.sequence && this.timeMs > other.timeMs;
  }

  /** A marker that also covers `other`, if that belongs to the same submission. */
  merged(other?: Marker): Marker {
    if (other?.submissionId !== this.submissionId) return this;
    return new Marker(this.submissionId, Math.max(this.sequence, other.sequence), Math.max(this.timeMs, other.timeMs));
  }
}

export async function updateFor(
  event: Event,
  marker: string | null | undefined,
  lookups: Lookups,
): Promise<RowUpdate | undefined> {
  const stored = marker ? Marker.parse(marker) : undefined;
  if (event.aggregate_type !== "submission") return undefined;
  const arrived = new Marker(event.aggregate_id, event.sequence, Date.parse(event.timestamp));
  if (stored?.covers(arrived)) return undefined;
  if (event.type === "SubmissionJudged" && (!stored || arrived.follows(stored))) return fromEvent(event, arrived);

  // Either the event is missing some fields, or a data loss has made it impossible to tell whether it's newer.
  const current = await lookUp(event, stored, lookups);
  if (!current) {
    const isNewest = !stored || arrived.timeMs >= stored.timeMs;
    return isNewest ? fromEvent(event, arrived.merged(stored)) : undefined;
  }
  // With the time of the submission's last change in the marker, events that are still on their way can't undo it.
  const reached = new Marker(current.id, 0, Date.parse(current.updated_at)).merged(arrived).merged(stored);
  return stored?.covers(reached) ? undefined : fromSubmission(current, reached);
}

/** The row's submission. One that was lost and resent has a new ID, so only its external ID leads to it. */
async function lookUp(event: Event, stored: Marker | undefined, lookups: Lookups): Promise<Submission | undefined> {
  const { external_id: externalId } = event.data as Data;
  if (!externalId || !stored || stored.submissionId === event.aggregate_id) {
    const submission = await lookups.byId(event.aggregate_id);
    if (submission) return submission;
  }
  return externalId ? lookups.byExternalId(externalId) : undefined;
}

function fromSubmission(current: Submission, marker: Marker): RowUpdate {
  return {
    state: current.state,
    verdict: current.verdict ?? null,
    score: current.score ?? null,
    max_score: current.max_score ?? null,
    groups: current.groups ?? null,
    time_max_ms: current.time_max_ms ?? null,
    time_total_ms: current.time_total_ms ?? null,
    memory_max_bytes: current.memory_max_bytes ?? null,
    excluded: Boolean(current.excluded_at),
    marker: marker.toString(),
  };
}

/** Types other than SubmissionJudged only get here if the submission has been erased or has expired. */
function fromEvent(event: Event, marker: Marker): RowUpdate | undefined {
  const data = event.data as Data;
  const state = STATE_AFTER.get(event.type) ?? data.state;
  const verdict = data.verdict || data.standing_verdict || null;
  const excluded = data.erased || data.excluded;
  // A parked or canceled rejudge doesn't say whether the verdict counts, so the row has to stay as it is.
  if (!state || (verdict && typeof excluded !== "boolean")) return undefined;
  return {
    state,
    verdict,
    score: data.score ?? data.standing_score ?? null,
    max_score: data.max_score ?? data.standing_max_score ?? null,
    groups: data.groups ?? null,
    time_max_ms: data.time_max_ms ?? null,
    time_total_ms: data.time_total_ms ?? null,
    memory_max_bytes: data.memory_max_bytes ?? null,
    excluded: Boolean(excluded),
    marker: marker.toString(),
  };
}
