// The field that narrows a list of the administration to one channel.
import { t } from '../text';

export function FindChannel({ name, find }: { name: string; find(name: string): void }) {
  return (
    <input
      type="search"
      class="find"
      defaultValue={name}
      aria-label={t.findChannel}
      placeholder={t.findChannel}
      autocapitalize="none"
      onInput={(e) => find(e.currentTarget.value.trim().toLowerCase())}
    />
  );
}
