#!/bin/bash
# Draws the picture of streams that have none and writes it as media/intake/still.c. Needs ffmpeg with x264, and Node.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/.."
raw=$(mktemp)
trap 'rm -f "$raw"' EXIT

# Two waves of 3 periods across the middle, 9 pixels thick.
wave() { echo "max(0,min(1,5-abs(Y-H*$1-8*sin((X-W*0.32)*2*PI/(W*0.12)))*0.9))"; }
waves="if(between(X,W*0.32,W*0.68),$(wave 0.40)+$(wave 0.58),0)"
ffmpeg -hide_banner -loglevel error -y \
    -f lavfi -i "color=c=0x0d1117:s=640x360:r=1,format=yuv420p,geq=lum='lum(X,Y)+(160-lum(X,Y))*($waves)':cb=128:cr=128" \
    -frames:v 1 -c:v libx264 -profile:v baseline -preset veryslow -tune stillimage -qp 34 -x264-params sps-id=7 \
    -bsf:v 'filter_units=remove_types=6' -f h264 "$raw"

node - "$raw" > media/intake/still.c <<'EOJ'
const data = require('node:fs').readFileSync(process.argv[2]);
const units = {};
for (let at = data.indexOf('000001', 0, 'hex'); at >= 0;) {
  const next = data.indexOf('000001', at + 3, 'hex');
  let unit = data.subarray(at + 3, next < 0 ? data.length : next);
  while (next >= 0 && unit.at(-1) === 0) unit = unit.subarray(0, -1);
  units[unit[0] & 31] = unit;
  at = next;
}
const { 7: sps, 8: pps, 5: picture } = units;
const be = (n, size) => { const b = Buffer.alloc(size); b.writeUIntBE(n, 0, size); return b; };
const config = Buffer.concat([Buffer.from([1, sps[1], sps[2], sps[3], 0xff, 0xe1]), be(sps.length, 2), sps,
  Buffer.from([1]), be(pps.length, 2), pps]);
// FFmpeg reads only a playlist's first init segment, so the frame repeats its parameter sets. Their id differs from an encoder's.
const frame = Buffer.concat([sps, pps, picture].flatMap((unit) => [be(unit.length, 4), unit]));
console.log('/* Made with tools/still.sh. */\n#include "media/intake/still.h"\n\n/* clang-format off */');
for (const [name, bytes] of [['still_config', config], ['still_frame', frame]]) {
  console.log(`const uint8_t ${name}[] = {`);
  for (let i = 0; i < bytes.length; i += 16) {
    console.log(`    ${[...bytes.subarray(i, i + 16)].map((b) => `0x${b.toString(16).padStart(2, '0')}`).join(', ')},`);
  }
  console.log(`};\nconst size_t ${name}_len = sizeof(${name});${name === 'still_config' ? '\n' : ''}`);
}
EOJ
