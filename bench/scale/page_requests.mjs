// What the page of a live channel repeats while it is open behind a relay, apart from its video.
// tests/e2e/relay/audience.test.mjs compares this list with the real page.
// `to` is the server that the page asks. `isOfUser`: only with a log-in.
// A member of a channel also polls its signal, at the relay: tests/e2e/videos/home.test.mjs.
export const PAGE_REQUESTS = [
  { what: 'GET /api/streams?channel=NAME&shared=1', to: 'relay', everyS: 3 },
  { what: 'GET /api/channels/NAME/broadcasts/ID/timeline?shared=1', to: 'relay', everyS: 5 },
  { what: 'GET /api/channels/NAME/goal?shared=1', to: 'relay', everyS: 15 },
  { what: 'GET /api/channels/NAME?shared=1', to: 'relay', everyS: 30 },
  { what: 'GET /api/channels/NAME/schedule?shared=1', to: 'relay', everyS: 30 },
  { what: 'POST /api/playback', to: 'relay', everyS: 30 },
  { what: 'GET /api/relay/steer?channel=NAME', to: 'relay', everyS: 60 },
  { what: 'GET /api/time', to: 'relay', everyS: 900 },
  { what: 'chat ping', to: 'relay', everyS: 15 },
  { what: 'GET /readyz/viewers', to: 'node', everyS: 3600 },
  { what: 'GET /api/nodes', to: 'node', everyS: 3600 },
  { what: 'GET /api/streams/changes', to: 'relay', everyS: 15, isOfUser: true },
  { what: 'chat watch', to: 'relay', everyS: 300, isOfUser: true }, // it goes on to a home
  { what: 'GET /api/me/news?follows=1', to: 'node', everyS: 1200, isOfUser: true },
  { what: 'POST /api/me/pass', to: 'node', everyS: 3600, isOfUser: true },
];

const WITH_TICKET = 'ticket=TICKET&shared=ticket';
const PROTECTED_REQUESTS = [
  { what: `GET /api/channels/NAME/access?broadcast=live&${WITH_TICKET}`, to: 'relay', everyS: 3 },
  ...PAGE_REQUESTS.map((request) => ({
    ...request,
    what: request.what
      .replace('shared=1', WITH_TICKET)
      .replace('/changes', `$&?channel=NAME&${WITH_TICKET}`)
      .replace('/steer?channel=NAME', '$&&trusted=1'),
  })),
];

export const requestsOfPage = (isLoggedIn, hasTicket = false) =>
  (hasTicket ? PROTECTED_REQUESTS : PAGE_REQUESTS).filter((one) => isLoggedIn || !one.isOfUser);
