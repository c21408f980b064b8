// Leads from a video to its neighbours in a collection, and plays on at its end.
import { signal } from '@preact/signals';
import { useLoaded } from '../app/hooks';
import { address, go, placeOf } from '../app/router';
import { recall, remember } from '../app/store';
import type { CollectionPlace } from '../net/api';
import { Switch } from '../parts/field';
import { t } from '../text';
import { collectionLink, videoLink } from './links';
import { placesOf } from './requests';

const playsOn = signal(recall('autoplay') !== 'false');

// The page stays in full screen from video to video, but not on other screens.
address.subscribe((href) => {
  const isPageFull = document.fullscreenElement === document.documentElement;
  if (isPageFull && placeOf(href).screen !== 'broadcast') void document.exitFullscreen();
});

function choosePlayingOn(isOn: boolean): void {
  playsOn.value = isOn;
  remember('autoplay', String(isOn));
}

/** The collection that the viewer came from, or else the video's first one. */
export function useSeries(channel: string, video: string, wanted: string | null) {
  const places = useLoaded(() => placesOf(channel, video), video).value;
  return places?.find((place) => place.collection === wanted) ?? places?.[0];
}

/** Not into a paywall, and not while the viewer uses a dialog. */
export function playOn(channel: string, place: CollectionPlace): void {
  if (!place.next || place.next.locked || !playsOn.peek()) return;
  if (document.querySelector('dialog[open]')) return;
  go(videoLink(channel, place.next.broadcast, place.collection));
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
