// The field that narrows a list of the administration to one channel.
import { t } from '../text';

export function FindChannel({ find }: { find(name: string): void }) {
  return (
    <input
      type="search"
      class="find"
      aria-label={t.findChannel}
      placeholder={t.findChannel}
      autocapitalize="none"
      onInput={(e) => find(e.currentTarget.value.trim().toLowerCase())}
    />
  );
}
