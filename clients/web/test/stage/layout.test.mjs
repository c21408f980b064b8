// Where a stage's people appear in the mix, and which time its pictures get.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from '../load.mjs';

const { boxesFor, place } = await load('studio/capture/layout');
const { DeviceClock, timeBeside } = await load('studio/capture/device_clock');

const SIZE = { width: 1280, height: 720 };
const WHOLE = { x: 0, y: 0, ...SIZE };
const area = ({ width, height }) => width * height;
const overlap = (a, b) =>
  a.x < b.x + b.width && b.x < a.x + a.width && a.y < b.y + b.height && b.y < a.y + a.height;

test('in each layout, everyone is inside the picture, and nobody is covered', () => {
  for (const count of [1, 2, 3, 4]) {
    for (const featured of [undefined, 0, count - 1]) {
      const boxes = boxesFor(count, featured, SIZE);
      assert.equal(boxes.length, count);
      for (const box of boxes) {
        assert.ok(box.x >= 0 && box.x + box.width <= SIZE.width);
        assert.ok(box.y >= 0 && box.y + box.height <= SIZE.height);
        assert.deepEqual(
          boxes.filter((other) => overlap(box, other)),
          [box],
        );
      }
    }
  }
});

test('a grid has equal tiles, and centres a last row that is not full', () => {
  const boxes = boxesFor(3, undefined, SIZE);
  assert.equal(new Set(boxes.map(area)).size, 1);
  assert.equal(boxes[2].x + boxes[2].width / 2, SIZE.width / 2);
  assert.deepEqual(boxesFor(1, undefined, SIZE), [WHOLE]);
});

test('the featured person gets the large tile, and the others keep their order', () => {
  const [first, second, featured, last] = boxesFor(4, 2, SIZE);
  assert.ok(area(featured) > 10 * area(first));
  assert.ok(first.y < second.y && second.y < last.y);
});

test('a camera is cut to fill its tile, but a screen and an upright phone stay whole', () => {
  const half = { x: 640, y: 0, width: 640, height: 720 };
  assert.deepEqual(place(SIZE, half, true), { from: { ...half, x: 320 }, to: half });
  assert.deepEqual(place(SIZE, half, false), {
    from: WHOLE,
    to: { x: 640, y: 180, width: 640, height: 360 },
  });
  const upright = { width: 720, height: 1280 };
  assert.deepEqual(place(upright, WHOLE, true).from, { x: 0, y: 0, ...upright });
});

test("a stage's pictures keep the time of the audio while its clock recovers from a stall", () => {
  const clock = new DeviceClock();
  let worstLagMs = 0;
  for (let block = 0; block < 300; block++) {
    const pageMs = block * 20 + (block >= 100 ? 300 : 0);
    const audioMs = clock.map(block * 20, pageMs);
    worstLagMs = Math.max(worstLagMs, pageMs - audioMs);
    assert.ok(Math.abs(timeBeside(audioMs, pageMs) - audioMs) <= 20);
  }
  assert.equal(worstLagMs, 300);
});

test("a stage's pictures continue when the audio has stopped or has never started", () => {
  assert.equal(timeBeside(1000, 2000), 2000);
  assert.equal(timeBeside(-Infinity, 2000), 2000);
});
