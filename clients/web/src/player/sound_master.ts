// hls.js finds text only in a master playlist, and plays sound alone only if that has no pictures.
import type { HlsConfig, LoaderCallbacks, LoaderConfiguration, LoaderContext } from 'hls.js';
import { ClusterLoader } from '../net/loader';

/** Gives the sound's playlist a master with the renditions beside it: PREFIX + LANGUAGE. */
export function loaderWithText(prefix: string, languages: string[]): HlsConfig['loader'] {
  const media = languages.map(
    (tag) =>
      `#EXT-X-MEDIA:TYPE=SUBTITLES,GROUP-ID="text",NAME="${tag}",LANGUAGE="${tag}",` +
      `URI="${prefix}${tag}.m3u8"`,
  );
  const head = ['#EXTM3U', ...media, '#EXT-X-STREAM-INF:BANDWIDTH=130000,SUBTITLES="text"'];
  return class extends ClusterLoader {
    override load(
      context: LoaderContext,
      config: LoaderConfiguration,
      callbacks: LoaderCallbacks<LoaderContext>,
    ): void {
      const { url, type } = context as { url: string; type?: string };
      if (type !== 'manifest') return super.load(context, config, callbacks);
      const data = [...head, url].join('\n');
      this.context = context;
      queueMicrotask(() => callbacks.onSuccess({ url, data }, this.stats, context, null));
    }
  };
}
