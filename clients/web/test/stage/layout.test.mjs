// Where a stage's people appear in the mix.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from '../load.mjs';

const { boxesFor, place } = await load('studio/capture/layout');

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
