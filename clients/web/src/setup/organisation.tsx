// The channel of an organisation, which is not named after the person who logs in.
import { Field, SwitchField } from '../parts/field';
import type { Values } from '../parts/form';
import { t } from '../text';

export interface Organisation {
  channel: string;
  shownName: string;
  hasChat: boolean;
}

export function organisationOf({ channel = '', shown_name = '', chat }: Values): Organisation {
  return { channel: channel.toLowerCase(), shownName: shown_name, hasChat: chat !== undefined };
}

export function ShownNameField({ value }: { value?: string }) {
  return (
    <Field
      label={t.setupOrganisation}
      hint={t.setupOrganisationHint}
      name="shown_name"
      defaultValue={value}
      autocomplete="organization"
      dir="auto"
      maxLength={32}
      required
    />
  );
}

export function ChannelField({ value }: { value?: string }) {
  return (
    <Field
      label={t.setupChannel}
      hint={t.setupChannelHint}
      name="channel"
      defaultValue={value}
      autocomplete="off"
      autocapitalize="none"
      spellcheck={false}
      dir="ltr"
      pattern="\w{2,25}"
      required
    />
  );
}

export function OrganisationFields() {
  return (
    <>
      <ShownNameField />
      <ChannelField />
      <SwitchField label={t.setupChat} name="chat" />
    </>
  );
}
