// Loads the code of the webhooks' tab when it is opened.
import { later } from '../parts/later';

export type HooksPath = '/api/admin/webhooks' | `/api/channels/${string}/webhooks`;
export type HookPath = `${HooksPath}/${string}`;

const Webhooks = later(async () => (await import('./webhooks')).Webhooks);

export function WebhooksTab({ path }: { path: HooksPath }) {
  return <Webhooks key={path} path={path} />;
}
