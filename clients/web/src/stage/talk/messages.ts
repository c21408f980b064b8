// What a page and a node send each other over the stage's WebSocket.

export const PROTOCOL = 'weir.stage.v1';
export const HOST_ID = 0;
/** Stands for any page that only receives one seat, such as a browser source of OBS. */
export const SOURCE_ID = -1;

export type Role =
  { as: 'host' } | { as: 'speaker'; key: string } | { as: 'source'; key: string; seat: number };

export interface Status {
  camera: boolean;
  microphone: boolean;
  /** The page broadcasts or previews the mix, so it wants video at full size. */
  mixes: boolean;
}

export interface Person extends Status {
  id: number;
  name: string;
  user: string | null;
  state: 'waiting' | 'backstage' | 'on_air';
  seat: number;
  muted: boolean;
  may_broadcast: boolean;
  broadcasts_to: string | null;
  connected: boolean;
}

export interface Credentials {
  ufrag: string;
  password: string;
}

/** The credentials are the node's. */
export interface PairState extends Credentials {
  id: string;
  peer: number;
  offers: boolean;
}

export interface Candidate {
  host: string;
  port: number;
  transport: 'udp' | 'tcp';
}

export interface StageState {
  you: number;
  layout: 'grid' | 'focus';
  featured: number;
  recorded: boolean;
  channels: string[];
  people: Person[];
  pairs: PairState[];
  candidates: Candidate[];
  ice_servers: RTCIceServer[];
  problem: 'no_forwarder' | null;
}

/** After one of these errors, the page does not connect again. */
export const FINAL_ERRORS = [
  'unauthorized',
  'forbidden',
  'removed',
  'closed',
  'replaced',
  'malformed',
] as const;

export interface FinalError {
  error: (typeof FINAL_ERRORS)[number];
  /** The node's own words, in English. */
  message: string;
}

export type FromNode =
  | ({ type: 'stage' } & StageState)
  | { type: 'description'; pair: string; sdp: string }
  | { type: 'error'; error: string; message: string }
  | { type: 'pong' };

export type ToNode =
  | ({ type: 'hello'; token?: string } & Role)
  | ({ type: 'status' } & Status)
  | ({ type: 'description'; pair: string; sdp: string } & Credentials)
  | { type: 'restart'; pair: string }
  | { type: 'ping' };
