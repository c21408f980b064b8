// Responds to !dice over IRC, without a library, at the ports of ./dev up. BOT_TOKEN is a token of
// the user dicebot. The bot ends when its connection closes: docs/reference/irc.md.
import { connect } from 'node:net';
import { createInterface } from 'node:readline';

const socket = connect(6667, '127.0.0.1');
const send = (line) => socket.write(`${line}\r\n`);

send(`PASS oauth:${process.env.BOT_TOKEN}`);
send('NICK dicebot');
send('JOIN #demo');

for await (const line of createInterface({ input: socket })) {
  console.log(line);
  if (line.startsWith('PING')) send(line.replace('PING', 'PONG'));

  const [, user, text] = /^:(\w+)!\S+ PRIVMSG #demo :(.*)/.exec(line) ?? [];
  if (text === '!dice') {
    send(`PRIVMSG #demo :${user} rolls a ${1 + Math.floor(Math.random() * 6)}`);
  }
}
