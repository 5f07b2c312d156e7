import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import {
  coreErrors,
  errorTable,
  exitCode,
  fromErrorInfo,
  isCancellation,
  rewordError,
  throwIfCancelled,
  toErrorInfo,
} from '../../../src/core/errors';
import { errorInfoSchema } from '../../../src/servers/protocol';
import { labelProblem } from '../../../src/core/model/model';
import { redact } from '../../../src/core/util/redact';
import { untilCancelled } from '../../../src/core/util/untilCancelled';

describe('errors', () => {
  const table = errorTable('area', {
    reason: { category: 'refused', fix: 'enterSecrets', next: 'Do this.' },
  });

  it('tell a time limit from a cancellation, however the signal is noticed', async () => {
    const ways: ((signal: AbortSignal) => unknown)[] = [
      throwIfCancelled,
      (signal) => signal.throwIfAborted(),
      (signal) => delay(1000, undefined, { signal }),
      (signal) => untilCancelled(new Promise(() => undefined), signal),
    ];
    const late = AbortSignal.timeout(1);
    await delay(20);
    const signals = [
      [late, 'core.timeout'],
      [AbortSignal.any([new AbortController().signal, late]), 'core.timeout'],
      [AbortSignal.abort(), 'core.cancelled'],
    ] as const;
    for (const way of ways)
      for (const [signal, code] of signals) {
        const error = await Promise.resolve(signal)
          .then(way)
          .catch((thrown: unknown) => thrown);
        assert.equal(toErrorInfo(error).code, code);
        assert.equal(isCancellation(error), code === 'core.cancelled');
      }
  });

  it('carry a stable code, a next step and their cause', () => {
    const error = table.reason({ message: 'It failed.', cause: new Error('deep') });
    const info = toErrorInfo(error);
    assert.equal(info.code, 'area.reason');
    assert.equal(info.next, 'Do this.');
    assert.match(info.detail ?? '', /caused by: .*deep/);
    assert.deepEqual(table.codes, ['area.reason']);
  });

  it('survive being sent to another process', () => {
    const info = structuredClone(toErrorInfo(table.reason({ message: 'M', next: 'N' })));
    const back = fromErrorInfo(info);
    assert.equal(back.code, 'area.reason');
    assert.equal(back.next, 'N');
    assert.equal(back.message, 'M');
  });

  it('keep their fix with another next step, and in the message of a server', () => {
    const reworded = rewordError(table.reason({ message: 'M' }), () => ({ next: 'Wait.' }));
    const sent = toErrorInfo(reworded);
    assert.equal(fromErrorInfo(sent).fix, 'enterSecrets');
    assert.equal(errorInfoSchema.parse(sent).fix, 'enterSecrets');
  });

  it('are read without their fix if only a later version has that action', () => {
    const sent = { ...toErrorInfo(table.reason({ message: 'M' })), fix: 'laterAction' };
    const { code, fix } = errorInfoSchema.parse(sent);
    assert.deepEqual([code, fix], ['area.reason', undefined]);
  });

  it('are made from any thrown value, and an AbortError counts as a cancellation', () => {
    assert.equal(toErrorInfo('text').code, 'core.unexpected');
    assert.equal(toErrorInfo(new TypeError('x')).category, 'failed');
    const abort = new DOMException('stopped', 'AbortError');
    assert.ok(isCancellation(abort));
    assert.equal(toErrorInfo(abort).code, 'core.cancelled');
    assert.equal(exitCode(toErrorInfo(coreErrors.cancelled({ message: '' })).category), 130);
  });

  it('have an exit code for each category', () => {
    assert.deepEqual(
      (['failed', 'usage', 'refused', 'cancelled'] as const).map(exitCode),
      [1, 2, 3, 130],
    );
  });
});

describe('labels', () => {
  it('are one line of any text', () => {
    for (const good of ['', 'x', 'before the change', '../a', 'größe 変更', 'x'.repeat(200)]) {
      assert.equal(labelProblem(good), undefined, good);
    }
    for (const bad of ['x'.repeat(201), 'a\nb', '\x1b[2J', '  ']) {
      assert.notEqual(labelProblem(bad), undefined, bad);
    }
  });
});

describe('redact', () => {
  it('removes secrets in plain, URL-encoded and JSON-encoded form', () => {
    const secret = 'p/w "q"';
    const text = `${secret} ${encodeURIComponent(secret)} ${JSON.stringify(secret)}`;
    const masked = redact(text, [secret]);
    assert.doesNotMatch(masked, /p\/w|p%2Fw|\\"q/);
    assert.equal(redact('a plain text', ['a']), 'a plain text');
  });
});
