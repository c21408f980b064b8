// Loads the code of the webhooks' tab when it is opened.
import { later } from '../parts/later';
import { withTexts } from '../text';
import type { HooksPath } from './paths';

const Webhooks = later(async () => (await withTexts('webhooks', import('./webhooks'))).Webhooks);

export function WebhooksTab({ path }: { path: HooksPath }) {
  return <Webhooks key={path} path={path} />;
}
