import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { BUDGETS } from '../../../src/servers/budget';
import { ConnectionMeter } from '../../../src/servers/connectionMeter';
import { encodeMessage } from '../../../src/servers/messageText';

const HOUR = 3600;
const SMALL = { bytes: 100, values: 10 };
const MIB = { bytes: 1 << 20, values: 20 };
const OVER_LIMIT = { code: 'server.overLimit' };

describe('the budget of a call to a server', () => {
  let meter: ConnectionMeter;
  const ask = (number: number, cost = SMALL) =>
    meter.charge({ type: 'ask', id: 1, ask: number, name: 'to', given: [] }, cost);
  const progress = () => meter.charge({ type: 'progress', id: 1, update: { phase: '' } }, SMALL);
  function wait(seconds: number): void {
    for (let second = 0; second < seconds; second++) {
      meter.tick();
      if (second % 10 === 0) meter.charge({ type: 'alive' }, SMALL);
    }
  }

  beforeEach(() => {
    meter = new ConnectionMeter('web1');
  });

  it('lets a restore run for a day without progress', () => {
    meter.begin({ id: 1, asks: [], workId: 'restore' });
    assert.doesNotThrow(() => wait(24 * HOUR));
  });

  it('ends a query only after an hour without progress', () => {
    meter.begin({ id: 1, asks: [] });
    wait(HOUR);
    progress();
    wait(HOUR);
    assert.throws(() => wait(1), OVER_LIMIT);
  });

  it('extends a deadline while the user answers, but not for progress', () => {
    meter.begin({ id: 1, asks: ['to'] }, BUDGETS.overview);
    wait(BUDGETS.overview.seconds);
    ask(1);
    wait(HOUR);
    meter.answer(1);
    progress();
    assert.throws(() => wait(1), /has not finished within 5 minutes/);
  });

  it('ends with its call', () => {
    meter.begin({ id: 1, asks: [] })();
    assert.doesNotThrow(() => wait(2 * HOUR));
  });

  it('lets an export of 110 GiB through, but not faster than it is written', () => {
    meter.begin({ id: 1, asks: ['to'] });
    for (let part = 0; part < 110 * 1024; part++) {
      ask(part, MIB);
      meter.answer(part)();
    }
    for (let part = 0; part < 256; part++) ask(part, MIB);
    assert.throws(() => ask(256, MIB), OVER_LIMIT);
  });

  it('allows a steady log, and the large result of a call that was cancelled', () => {
    for (let minute = 0; minute < 100; minute++) {
      meter.charge({ type: 'log', level: 'warn', message: '' }, MIB);
      wait(60);
    }
    wait(1);
    const large = { bytes: 60 << 20, values: 10 };
    meter.begin({ id: 1, asks: [] })();
    meter.charge({ type: 'result', id: 1, value: '' }, large);
    assert.throws(() => meter.charge({ type: 'result', id: 1, value: '' }, large), OVER_LIMIT);
  });

  it('counts no value inside a string, or in the text before a message', async () => {
    const texts = fc.string({ unit: fc.constantFrom('"', '\\', ',', '{', '[', 'a') });
    await fc.assert(
      fc.property(texts, (text) => {
        const line = text + encodeMessage({ text, more: {} });
        assert.equal(meter.read(line)?.cost.values, 3);
      }),
      { seed: 8 },
    );
  });
});
