// The API's paths of a list of webhooks, and of one of them.
export type HooksPath = '/api/admin/webhooks' | `/api/channels/${string}/webhooks`;
export type HookPath = `${HooksPath}/${string}`;
