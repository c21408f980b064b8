// What the page says about commands.
import { span } from '../../app/format';
import { t } from '../../text';
import type { Fault } from './parse';
import type { Argument, Slash } from './table';

const OPTIONAL: Argument[] = ['time', 'reason'];

/** "name [time] [reason]" */
export function argumentsOf({ takes }: Slash): string {
  const word = (argument: Argument) => t.slashArguments[argument];
  return takes.map((a) => (OPTIONAL.includes(a) ? `[${word(a)}]` : word(a))).join(' ');
}

export function usageOf(command: Slash): string {
  return `/${command.name} ${argumentsOf(command)}`.trim();
}

/** Keeps the slash in front of a command within text that runs from right to left. */
export function isolated(text: string): string {
  return `\u2066${text}\u2069`;
}

export function faultText(command: Slash, fault: Fault): string {
  const texts: Record<Fault, () => string> = {
    usage: () => t.slashUsage(isolated(usageOf(command))),
    time: () => t.slashBadTime,
    range: () => t.slashRange(span(1), span(command.time?.maxS ?? 0)),
    timed_ban: () => t.slashTimedBan,
    color: () => t.slashBadColor,
    reason: () => t.slashLongReason,
  };
  return texts[fault]();
}

export function unknownText(meant: Slash | undefined): string {
  return meant ? t.slashMeant(isolated(`/${meant.name}`)) : t.slashUnknown;
}
