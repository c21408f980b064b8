// The player, as its controls and its sources see it.

/** Where the player is shown. */
export interface Slot {
  element: HTMLElement;
  /** The page can give the picture all of its width. */
  hasTheatre: boolean;
  isMini: boolean;
}

export interface Surface {
  readonly video: HTMLVideoElement;
  readonly element: HTMLElement;
  readonly slot: Slot | undefined;
  /** The last wish. The browser may mute the video against it. */
  readonly wantsMuted: boolean;
  readonly controls: { say(text: string): void; drawQualities(): void };
  setMuted(isMuted: boolean): void;
}
