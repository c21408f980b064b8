// What the test gives each program, and what the program reports.

export interface Given {
  url: string;
  channel: string;
  /** It has the scopes `channel` and `account`. */
  token: string;
  secret: string;
  video: Blob;
}

export interface Seen {
  me: string;
  followers: string[];
  liveChannels: string[];
  upload: { location: string | null; id: string; offset: string | null; state: string };
  drafts: { withToken: string[]; without: string[] };
  error: { status: number | undefined; code: string; field: string | undefined };
  hasUser: boolean;
  wrongSecret: string | undefined;
}

export const TITLE = `title ${btoa('A draft')}`;
export const ACCEPT = { Accept: 'application/json' };
export const POLL_MS = 200;

export function sleep(ms: number): Promise<void> {
  return new Promise((done) => setTimeout(done, ms));
}

export function must<T>({ data, error }: { data?: T; error?: { message: string } }): T {
  if (data === undefined) throw new Error(error?.message);
  return data;
}
