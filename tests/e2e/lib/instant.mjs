// A viewer in instant mode without a browser, written from docs/reference/instant.md.
import WebSocket from 'ws';

export function instantUrl(node, channel, rendition) {
  return `${node.http.replace('http', 'ws')}/hls/${channel}/${rendition}.ws`;
}

export function parseChunk(message) {
  let at = 40;
  const next = (lengthAt) => message.subarray(at, (at += message.readUInt16LE(lengthAt)));
  return {
    message,
    rendition: message[12],
    isKey: message[13] !== 0,
    time: Number(message.readBigInt64LE(20)) / 90_000,
    epoch: Number(message.readBigInt64LE(32)),
    codecs: next(14).toString(),
    init: next(16),
    caption: next(18).toString(),
    fragment: message.subarray(at),
  };
}

/** `chunks` and `texts` grow; a text came before the chunk `at`. `closed` gives the code. */
export function watchInstant(url) {
  const socket = new WebSocket(url, 'weir.instant.v1', { rejectUnauthorized: false });
  const viewer = {
    socket,
    chunks: [],
    texts: [],
    closed: new Promise((done) => socket.on('close', done)),
  };
  socket.on('upgrade', (response) => {
    viewer.tcp = response.socket;
  });
  socket.on('message', (message, isBinary) => {
    if (isBinary) viewer.chunks.push(parseChunk(message));
    else viewer.texts.push({ text: message.toString(), at: viewer.chunks.length });
  });
  socket.on('error', (e) => {
    viewer.error = e.message;
  });
  return viewer;
}
