// Shows a submission's live status in an element of the page. `/live-url/…` is a route in your own backend. It checks
// that the user is allowed to see the submission and returns the full signed URL as text.
async function follow(id, element) {
  const response = await fetch(`/live-url/${id}`);
  if (!response.ok) throw new Error(`Can't follow the submission: ${response.status}`);
  const source = new EventSource(await response.text());

  source.onmessage = (message) => {
    const { state, verdict } = JSON.parse(message.data);
    element.textContent = state === "judged" ? verdict : state;
    if (state === "judged" || state === "cancelled") source.close();
  };
  // The browser reconnects by itself, but gives up after an error response, such as for an expired URL.
  source.onerror = () => {
    if (source.readyState === EventSource.CLOSED) setTimeout(() => follow(id, element), 5000);
  };
}
