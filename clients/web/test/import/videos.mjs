// Videos and playlists as the readers list them.
export const fileOf = (name, content, more) => ({
  id: name,
  name,
  path: name,
  size: content.length,
  content,
  ...more,
});

export const videoOf = (n, more = {}) => ({
  source: `v:${n}`,
  title: `Video ${n}`,
  description: '',
  privacy: 'public',
  chapters: [],
  oldUrls: [`https://old.example/${n}`],
  file: fileOf(`${n}.mp4`, `bytes of ${n}`),
  candidates: [],
  captions: [],
  problems: [],
  ...more,
});

export const videosUpTo = (count, more) => [...Array(count).keys()].map((n) => videoOf(n, more));

export const sourcesOf = (numbers) => numbers.map((n) => `v:${n}`);

export const playlistOf = (title, numbers, privacy = 'public') => ({
  source: `list:${title}`,
  title,
  description: '',
  privacy,
  videos: sourcesOf(numbers),
});
