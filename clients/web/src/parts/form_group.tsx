// One Save for all forms of a screen that have no button of their own.
import { signal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { useContext, useMemo } from 'preact/hooks';
import { toast } from '../app/toast';
import { hasUnsaved } from '../app/unsaved';
import { focusError } from '../forms/field_errors';
import { GroupContext, type Group, type Member, type Outcome } from '../forms/group';
import { t } from '../text';

class SharedSave implements Group {
  readonly area = { current: null as HTMLDivElement | null };
  readonly members = signal<Member[]>([]);
  readonly isBusy = signal(false);
  readonly failure = signal('');

  join(member: Member) {
    this.members.value = [...this.members.peek(), member];
    return () => {
      this.members.value = this.members.peek().filter((other) => other !== member);
      if (member.edits.showsChange.peek()) this.failure.value = '';
    };
  }

  async save() {
    if (this.isBusy.value) return;
    this.failure.value = '';
    const edited = this.members.value.filter(({ edits }) => edits.isChanged());
    const invalid = edited.filter((member) => !member.check());
    if (invalid.length > 0) return this.fail(t.nothingSaved);
    const outcomes: Outcome[] = [];
    this.isBusy.value = true;
    for (const member of edited) {
      if (!outcomes.includes('cancelled')) outcomes.push(await member.save());
    }
    this.isBusy.value = false;
    if (outcomes.every((outcome) => outcome === 'saved')) this.succeed();
    else if (outcomes.includes('saved')) this.fail(t.partlySaved);
    else if (outcomes.includes('failed')) this.fail(t.nothingSaved);
  }

  /** A form with a button of its own was not sent, so the user is led to that button. */
  private succeed() {
    const unsent = [...(this.area.current?.querySelectorAll('form') ?? [])].find(hasUnsaved);
    unsent?.querySelector<HTMLElement>('button:not([type=button])')?.focus();
    toast(unsent ? t.unsavedEdits : t.saved);
  }

  private fail(text: string) {
    toast(''); // an earlier "Saved" may still be shown
    this.failure.value = text;
    setTimeout(() => focusError(this.area.current)); // after the errors are rendered
  }
}

function SaveBar({ group }: { group: SharedSave }) {
  const members = group.members.value;
  if (members.length === 0) return null;
  const isChanged = members.some(({ edits }) => edits.showsChange.value);
  const isBusy = group.isBusy.value;
  const failure = group.failure.value;
  return (
    <div class={isChanged ? 'save-bar changed' : 'save-bar'}>
      <button
        type="button"
        class="btn main"
        aria-disabled={isBusy}
        aria-busy={isBusy}
        onClick={() => void group.save()}
      >
        {isBusy ? t.wait : t.save}
      </button>
      <span class={failure ? 'field-error' : 'muted'} aria-live="polite">
        {isChanged && (failure || t.unsavedEdits)}
      </span>
    </div>
  );
}

/** A group inside another one is a part of that. */
export function FormGroup({ children }: { children: ComponentChildren }) {
  const outer = useContext(GroupContext);
  const group = useMemo(() => new SharedSave(), []);
  if (outer) return <div class="stack wide-gap">{children}</div>;
  return (
    <div class="stack wide-gap" ref={group.area}>
      <GroupContext.Provider value={group}>{children}</GroupContext.Provider>
      <SaveBar group={group} />
    </div>
  );
}
