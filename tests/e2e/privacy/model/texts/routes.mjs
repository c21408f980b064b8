// The URLs at which a reader looks for texts. They come from the node's OpenAPI document, so a new
// route needs no change here, unless it has a parameter that only some value satisfies.

const MEDIA = /^(image|video|audio)\//;
const UNKNOWN = '0';
const TABS = ['', '/about', '/chat', '/clips', '/collections', '/videos'];
const KIND_BEFORE_ID = {
  broadcasts: 'video',
  audience: 'video',
  uploads: 'video',
  vod: 'video',
  clips: 'clip',
  collections: 'collection',
  schedule: 'event',
};

function pagesOf({ name, ids }) {
  const items = { video: 'vod', clip: 'clip', collection: 'collection', event: 'event' };
  return [
    '/robots.txt',
    ...['/', `/embed/${name}`, `/dock/${name}`, ...TABS.map((tab) => `/${name}${tab}`)],
    ...Object.entries(items).flatMap(([kind, word]) =>
      ids(kind).map((id) => `/${name}/${word}/${id}`),
    ),
    ...ids('video').map((id) => `/embed/${name}/${id}`),
    ...ids('clip').map((id) => `/embed/${name}/clip-${id}`),
  ];
}

/** undefined: none is known. */
function valuesOf(parameter, path, scene) {
  const { name, ids, origin, group } = scene;
  const before = /(\w+)\/\{id\}/.exec(path)?.[1];
  const known = {
    name: () => [name],
    channel: () => [name],
    id: () => (before === 'groups' ? [group] : ids(KIND_BEFORE_ID[before])),
    broadcast: () => ['live', ...ids('video')],
    clip: () => ids('clip'),
    collection: () => ids('collection'),
    url: () => pagesOf(scene).map((page) => origin + page),
    language: () => (/\{language\}|\/transcript$/.test(path) ? ['en'] : ['']),
    quality: () => ['source'],
    history: () => ['50'],
    order: () => {
      if (path.endsWith('/broadcasts')) return ['title'];
      return /(\/videos|feed\.atom|\/offer)$/.test(path) ? ['date'] : undefined;
    },
    channels: () => (path === '/sitemap.xml' ? ['1'] : undefined),
    videos: () => (path === '/sitemap.xml' ? ['1'] : undefined),
    ...Object.fromEntries(['follows', 'others', 'unlisted'].map((flag) => [flag, () => ['1']])),
  };
  return known[parameter]?.();
}

const withQuery = (url, name, value) =>
  `${url}${url.includes('?') ? '&' : '?'}${name}=${encodeURIComponent(value)}`;

/** With all required parameters but `q`. */
function plainUrls({ path, parameters }, scene) {
  let urls = [path];
  for (const { name, in: place, required } of parameters) {
    if (!required || name === 'q' || place === 'header') continue;
    const values = valuesOf(name, path, scene) ?? [UNKNOWN];
    const fill = (url, value) =>
      place === 'path' ? url.replace(`{${name}}`, value) : withQuery(url, name, value);
    urls = urls.flatMap((url) => values.map((value) => fill(url, value)));
  }
  return urls;
}

const takes = (route, name) => route.parameters.find((one) => one.name === name);

function withPersonal(route, urls, isUser) {
  if (!isUser || !takes(route, 'personal')) return urls;
  return [...urls, ...urls.map((url) => withQuery(url, 'personal', '1'))];
}

function urlsOf(route, scene, isUser) {
  const plain = plainUrls(route, scene);
  const varied = route.parameters
    .filter(({ required }) => !required)
    .flatMap(({ name }) => (valuesOf(name, route.path, scene) ?? []).map((value) => [name, value]))
    .flatMap(([name, value]) => plain.map((url) => withQuery(url, name, value)));
  return withPersonal(route, [...plain, ...varied], isUser);
}

export class Routes {
  constructor(openApi) {
    const isMedia = ({ responses }) => {
      const types = Object.keys(responses[200]?.content ?? {});
      return types.length > 0 && types.every((type) => MEDIA.test(type));
    };
    this.all = Object.entries(openApi.paths)
      .filter(([, { get }]) => get && !isMedia(get) && !get.responses[101])
      .map(([path, { get }]) => ({
        path,
        right: get['x-right'] ?? 'anyone',
        parameters: get.parameters ?? [],
      }));
  }

  /** `rights` has the rights of the routes to try; undefined: all. */
  having(rights) {
    return this.all.filter(({ right }) => rights?.includes(right) ?? true);
  }

  /** `scene` has the channel's `name` and `group`, the site's `origin`, and `ids(kind)`. */
  urls(scene, rights, isUser) {
    const routes = this.having(rights).filter((route) => !takes(route, 'q')?.required);
    return [...pagesOf(scene), ...routes.flatMap((route) => urlsOf(route, scene, isUser))];
  }

  /** With `alsoPassages`, each search is repeated with that parameter. */
  searches(scene, rights, isUser, words, alsoPassages) {
    const variants = (route) => {
      const urls = withPersonal(route, plainUrls(route, scene), isUser);
      if (!alsoPassages || !takes(route, 'passages')) return urls;
      return [...urls, ...urls.map((url) => withQuery(url, 'passages', '1'))];
    };
    return this.having(rights)
      .filter((route) => takes(route, 'q'))
      .flatMap(variants)
      .map((url) => withQuery(url, 'q', words));
  }
}
