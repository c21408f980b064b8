// Loads the code of the webhooks' tab when it is opened.
import { later } from '../parts/later';

const Webhooks = later(async () => (await import('./webhooks')).Webhooks);

export function WebhooksTab({ path }: { path: string }) {
  return <Webhooks key={path} path={path} />;
}
