import assert from 'node:assert/strict';
import { LogReader } from '../../../../../src/systems/upsun/api/activityOutput';

const line = (id: string | undefined, message: string) =>
  `${JSON.stringify({ ...(id === undefined ? {} : { _id: id }), data: { timestamp: '2026-11-22T02:00:00Z', message } })}\n`;
const SEAL = `${JSON.stringify({ _id: 'z', seal: true, data: { timestamp: '2026-11-22T02:00:00Z', message: '' } })}\n`;

describe('Upsun: the log of an activity', () => {
  it('is read in pieces of any size', () => {
    const text = line('1', 'Backing up täglich\n') + line('2', 'Done\n') + SEAL;
    for (const size of [1, 7, 1000]) {
      const reader = new LogReader();
      const told: string[] = [];
      for (let at = 0; at < text.length; at += size) {
        told.push(...reader.push(text.slice(at, at + size)));
      }
      assert.deepEqual(told, ['Backing up täglich\n', 'Done\n']);
      assert.equal(reader.isSealed(), true);
    }
  });

  it('repeats no line when it is read again from the start', () => {
    const reader = new LogReader();
    assert.deepEqual(reader.push(line('1', 'a') + line('2', 'b')), ['a', 'b']);
    // Cut off in the middle of a line.
    assert.deepEqual(reader.push(line('3', 'c').slice(0, 20)), []);
    assert.equal(reader.isSealed(), false);
    reader.restart();
    const all = line('1', 'a') + line('2', 'b') + line('3', 'c') + SEAL;
    assert.deepEqual(reader.push(all), ['c']);
    assert.equal(reader.isSealed(), true);
  });

  it('repeats no line without IDs either, by counting lines', () => {
    const reader = new LogReader();
    assert.deepEqual(reader.push(line(undefined, 'x') + line(undefined, 'x')), ['x', 'x']);
    reader.restart();
    assert.deepEqual(reader.push(line(undefined, 'x')), []);
    reader.restart();
    const more = [1, 2, 3].map(() => line(undefined, 'x')).join('');
    assert.deepEqual(reader.push(more), ['x']);
  });

  it('has a size limit per line and in total', () => {
    const reader = new LogReader();
    const part = 'x'.repeat(1 << 16);
    for (let i = 0; i < 5000; i++) assert.deepEqual(reader.push(part), []);
    assert.deepEqual(reader.push('\n'), []);
    for (let i = 0; i < 250; i++) reader.push(line(String(i), part));
    assert.equal(reader.isFull(), false);
    for (let i = 0; i < 250; i++) reader.push(line(String(i), part));
    assert.equal(reader.isFull(), false, 'what is read again counts once');
    for (let i = 250; i < 257; i++) reader.push(line(String(i), part));
    assert.equal(reader.isFull(), true);
  });

  it('counts a line without an ID once, however often it is read', () => {
    const reader = new LogReader();
    for (let i = 0; i < 300; i++) {
      reader.restart();
      reader.push(line(undefined, 'x'.repeat(1 << 16)));
    }
    assert.equal(reader.isFull(), false);
  });

  it('ignores lines that are not log entries', () => {
    const reader = new LogReader();
    assert.deepEqual(reader.push('<html>\n\n[1,2]\n"text"\n{"data":7}\n{"_id":1}\n'), []);
    assert.equal(reader.isSealed(), false);
    assert.deepEqual(reader.push(line('5', 'still there')), ['still there']);
  });
});
