// A minimal IRC client.
import { connect } from 'node:net';
import { until } from './cluster.mjs';

/** Logs in with a token. `text` has all that the node has sent. */
export function openIrc(port, token) {
  const socket = connect(port, '127.0.0.1').setEncoding('utf8');
  const irc = {
    text: '',
    say: (...lines) => socket.write(lines.map((line) => `${line}\r\n`).join('')),
    /** Waits for the pattern, and returns its match. */
    sees: (pattern) => until(`${pattern} from IRC`, () => pattern.exec(irc.text), 60_000, 5),
    close: () => socket.destroy(),
    closed: new Promise((done) => socket.once('close', done)),
  };
  socket.on('data', (text) => (irc.text += text));
  irc.say('CAP REQ :twitch.tv/tags twitch.tv/commands', `PASS oauth:${token}`, 'NICK anybody');
  return irc;
}
