// Leads from a video to its neighbours in a collection, and plays on at its end.
import { signal } from '@preact/signals';
import { useEffect, useState } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { recall, remember } from '../app/store';
import type { CollectionPlace } from '../net/api';
import { Switch } from '../parts/field';
import { current } from '../player/current';
import { Onward } from '../player/onward';
import { t } from '../text';
import { collectionLink, videoLink } from './links';
import { placesOf } from './requests';

const UP_NEXT_MS = 5000;

const playsOn = signal(recall('autoplay') !== 'false');

function choosePlayingOn(isOn: boolean): void {
  playsOn.value = isOn;
  remember('autoplay', String(isOn));
}

/** The collection that the viewer came from, or else the video's first one. */
export function useSeries(channel: string, video: string, wanted: string | null) {
  const places = useLoaded(() => placesOf(channel, video), video).value;
  return places?.find((place) => place.collection === wanted) ?? places?.[0];
}

/** `begin` starts the countdown to the next video, but not into a paywall. `notice` shows it. */
export function useUpNext(channel: string, place: CollectionPlace | undefined) {
  const [movesAt, moveAt] = useState<number>();
  const next = place?.next && !place.next.locked && playsOn.value ? place.next : undefined;
  const stay = () => moveAt(undefined);
  useEffect(() => {
    const video = current.peek()?.video;
    video?.addEventListener('play', stay);
    return () => video?.removeEventListener('play', stay);
  }, [movesAt]);
  const notice = next && movesAt !== undefined && (
    <Onward
      id={`next ${movesAt}`}
      to={videoLink(channel, next.broadcast, place?.collection)}
      text={t.upNext(next.title)}
      goText={t.playNow}
      secondsLeft={() => (movesAt - performance.now()) / 1000}
      mayMove={() => true}
      movesUnseen
      stay={stay}
    />
  );
  return { begin: () => next && moveAt(performance.now() + UP_NEXT_MS), notice };
}

export function SeriesBar({ channel, place }: { channel: string; place: CollectionPlace }) {
  const { collection, previous, next } = place;
  return (
    <section class="box row wrap series" aria-label={t.collection}>
      <div class="grow">
        <a href={collectionLink(channel, collection)}>
          <strong>
            <bdi>{place.title}</bdi>
          </strong>
        </a>
        <p class="muted small num">{t.videoOfAll(place.position, place.videos)}</p>
      </div>
      {next && (
        <Switch isOn={playsOn.value} change={choosePlayingOn}>
          {t.autoplay}
        </Switch>
      )}
      <div class="row">
        {previous && (
          <a class="btn" rel="prev" href={videoLink(channel, previous.broadcast, collection)}>
            {t.previous}
          </a>
        )}
        {next && (
          <a class="btn main" rel="next" href={videoLink(channel, next.broadcast, collection)}>
            {t.next}: <bdi class="one">{next.title || channel}</bdi>
          </a>
        )}
      </div>
    </section>
  );
}
