// The TypeScript half of updates_test.py. It reads trials from its input, and prints what each delivery has caused.
import { json } from "node:stream/consumers";
import { type Event, type Fetch, Relay, type Schemas } from "judge-relay";

interface Delivery {
  event: Event;
  /** The submissions that the service has at this time, newest first. Null stands for a gateway's 404. */
  service: Schemas["SubmissionSummary"][] | null;
}

async function deliver({ event, service }: Delivery, marker: string | null) {
  let requests = 0;
  const fetch: Fetch = async (address) => {
    requests++;
    const url = new URL(address);
    if (!service) return new Response("no route", { status: 404 });
    if (url.pathname === "/v1/submissions") {
      return Response.json({ items: service.filter((one) => one.external_id === url.searchParams.get("external_id")) });
    }
    const found = service.find(({ id }) => url.pathname === `/v1/submissions/${id}`);
    return found ? Response.json(found) : Response.json({ type: "urn:judge-relay:not-found" }, { status: 404 });
  };
  try {
    const update = await new Relay("http://127.0.0.1", "token", { fetch }).updateFor(event, marker);
    return { update: update ?? null, requests };
  } catch (error) {
    return { update: null, requests, error: (error as Error).name };
  }
}

const results = [];
for (const trial of (await json(process.stdin)) as Delivery[][]) {
  const steps = [];
  let marker: string | null = null;
  for (const delivery of trial) {
    const step = await deliver(delivery, marker);
    marker = step.update?.marker ?? marker;
    steps.push(step);
  }
  results.push(steps);
}
console.log(JSON.stringify(results));
