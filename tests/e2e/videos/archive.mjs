// Imports a video, and reads what its page tells search engines.
import assert from 'node:assert/strict';

/** `channel` is an `uploader`. `audience` null: it stays a draft. Resolves with the id. */
export async function importVideo(channel, film, details, audience = { audience: 'public' }) {
  const source = `youtube:${encodeURIComponent(details.title)}`;
  const { upload } = await channel.must('POST', '/imports', {
    length: film.length,
    source,
    ...details,
  });
  assert.ok((await channel.patch(upload, 0, film)).ok);
  assert.equal((await channel.ended(upload)).state, 'done');
  if (audience) await channel.must('PUT', '/bulk/audience', { broadcasts: [upload], ...audience });
  return upload;
}

/** undefined: the page has none. */
export function videoObjectIn(page) {
  const json = /<script type="application\/ld\+json">(.*?)<\/script>/s.exec(page)?.[1];
  return json && JSON.parse(json);
}
