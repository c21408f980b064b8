// Chooses or removes a file of an alert. Save stores the change.
import { useRef, useState } from 'preact/hooks';
import { Labelled } from '../../parts/field';

interface Props {
  name: string;
  label: string;
  hint: string;
  accept: string;
  /** The label of the button that removes the file; absent without a file. */
  removal?: string;
  /** null removes it. */
  choose: (file: File | null) => void;
}

export function FileChoice({ name, label, hint, accept, removal, choose }: Props) {
  const input = useRef<HTMLInputElement>(null);
  const [changes, count] = useState(0); // tells the form of an edit
  const change = (file: File | null) => {
    count(changes + 1);
    choose(file);
  };
  const pick = () => {
    const file = input.current?.files?.[0];
    if (file) change(file);
  };
  const remove = () => {
    input.current!.value = '';
    input.current!.focus();
    change(null);
  };
  return (
    <div class="stack tight">
      <Labelled label={label} hint={hint}>
        {(link) => (
          <input
            {...link}
            ref={input}
            type="file"
            name={name}
            accept={accept}
            data-no-edit
            onChange={pick}
          />
        )}
      </Labelled>
      <input type="hidden" name={`${name}_changes`} value={changes} />
      {removal && (
        <p>
          <button type="button" class="btn" onClick={remove}>
            {removal}
          </button>
        </p>
      )}
    </div>
  );
}
