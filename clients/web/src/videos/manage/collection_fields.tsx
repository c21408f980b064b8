// The fields of a collection, and the list of all of them for the channel's editors.
import type { Collection } from '../../net/api';
import { Field, TextField } from '../../parts/field';
import { useList } from '../../parts/use_list';
import { t } from '../../text';
import { collectionsPath } from '../requests';

export function useOwnCollections(channel: string) {
  return useList<Collection>(`${collectionsPath(channel)}?personal=1`, 'collections');
}

export function CollectionFields({ stored }: { stored?: Collection }) {
  return (
    <>
      <Field
        label={t.title}
        name="title"
        required
        maxLength={140}
        dir="auto"
        autocomplete="off"
        defaultValue={stored?.title}
      />
      <TextField
        label={t.description}
        name="description"
        rows={2}
        maxLength={5000}
        defaultValue={stored?.description}
      />
    </>
  );
}
