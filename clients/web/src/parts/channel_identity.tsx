// How a channel appears: with its own name and avatar, or else with those of its owner.
import type { ComponentProps } from 'preact';
import type { ChannelIdentity } from '../net/api';
import { Name } from './name';
import { Pebble } from './pebble';

/** A channel, a stream, or a row of a list across channels. */
export interface ChannelFacts extends ChannelIdentity {
  owner?: string;
  display_name?: string;
  shown_name?: string;
  owner_display_name?: string;
  owner_shown_name?: string;
}

interface Props {
  name: string;
  of: ChannelFacts | null | undefined;
}

/** Several channels of one owner differ in their handles. */
function handleOf(name: string, facts: Props['of']): string {
  const account = facts?.owner_display_name ?? facts?.display_name;
  return account?.toLowerCase() === name ? account : name;
}

function shownNameOf(facts: Props['of']): string | undefined {
  return facts?.channel_shown_name ?? facts?.owner_shown_name ?? facts?.shown_name;
}

/** For use inside a sentence. */
export function channelLabel(name: string, facts: Props['of']): string {
  return shownNameOf(facts) ?? handleOf(name, facts);
}

export function ChannelName({ name, of }: Props) {
  return <Name account={handleOf(name, of)} shown={shownNameOf(of)} />;
}

type Size = Pick<ComponentProps<typeof Pebble>, 'size'>;

export function ChannelAvatar({ name, of, size }: Props & Size) {
  const owner = of?.owner ?? of?.display_name?.toLowerCase() ?? name;
  return (
    <Pebble user={owner} text={channelLabel(name, of)} image={of?.channel_avatar} size={size} />
  );
}
