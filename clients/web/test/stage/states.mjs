// States of a stage, as a node sends them.

export const NODE = { host: '198.51.100.9', port: 8189, transport: 'udp' };

export function person(id, state = 'on_air', more = {}) {
  const status = { connected: true, camera: true, microphone: true, mixes: false };
  return { id, name: `P${id}`, state, seat: id, muted: false, ...status, ...more };
}

export function pair(id, peer, offers = false) {
  return { id, peer, offers, ufrag: `node${id}`, password: 'thePasswordOfTheNodeSide' };
}

export function stage(you, people, pairs = []) {
  return { type: 'stage', you, people, pairs, candidates: [NODE], ice_servers: [] };
}
