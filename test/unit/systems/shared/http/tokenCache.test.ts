import assert from 'node:assert/strict';
import {
  sharedTokenCache,
  type Token,
  TokenCache,
} from '../../../../../src/systems/shared/http/tokenCache';
import { assertFails } from '../../../core/mocks';

const forever = new AbortController().signal;

describe('a cached token', () => {
  let now: number;
  let asked: number;
  /** Produces the next token. Calls are counted. */
  let give: () => Promise<Token>;
  const keeper = (margin = 60) =>
    new TokenCache(
      () => {
        asked++;
        return give();
      },
      margin,
      () => now,
    );

  beforeEach(() => {
    now = 1000;
    asked = 0;
    give = () => Promise.resolve({ value: `t${asked}`, expires: now + 900 });
  });

  it('is fetched when it is first needed, and then reused', async () => {
    const tokens = keeper();
    assert.equal(asked, 0);
    assert.equal(await tokens.get(forever), 't1');
    assert.equal(await tokens.get(forever), 't1');
    assert.equal(asked, 1);
  });

  it('is renewed just before it expires', async () => {
    const tokens = keeper();
    await tokens.get(forever);
    now += 839;
    assert.equal(await tokens.get(forever), 't1');
    now += 1;
    assert.equal(await tokens.get(forever), 't2');
    assert.equal(await tokens.get(forever), 't2');
  });

  it('is kept indefinitely if it has no expiry time', async () => {
    give = () => Promise.resolve({ value: 'lasting' });
    const tokens = keeper();
    await tokens.get(forever);
    now += 1e12;
    assert.equal(await tokens.get(forever), 'lasting');
    assert.equal(asked, 1);
  });

  it('is still used if its lifetime is shorter than the renewal margin', async () => {
    give = () => Promise.resolve({ value: `t${asked}`, expires: now + 10 });
    assert.match(await keeper().get(forever), /^t\d$/);
    assert.ok(asked <= 2);
  });

  it('is fetched once for many concurrent callers', async () => {
    const tokens = keeper();
    const got = await Promise.all(
      Array.from({ length: 20 }, () => tokens.get(new AbortController().signal)),
    );
    assert.deepEqual([...new Set(got)], ['t1']);
    now += 900;
    const anew = await Promise.all(
      Array.from({ length: 20 }, () => tokens.get(new AbortController().signal)),
    );
    assert.deepEqual([...new Set(anew)], ['t2']);
    assert.equal(asked, 2);
  });

  it('still reaches the other callers if one of them cancels', async () => {
    let arrive: (token: Token) => void = () => undefined;
    give = () => new Promise((resolve) => (arrive = resolve));
    const tokens = keeper();
    const stop = new AbortController();
    const first = tokens.get(stop.signal);
    const second = tokens.get(forever);
    stop.abort();
    await assertFails(first, 'core.cancelled');
    arrive({ value: 'late', expires: now + 900 });
    assert.equal(await second, 'late');
    assert.equal(asked, 1);
    await assertFails(tokens.get(stop.signal), 'core.cancelled');
  });

  it('is fetched again after a failure', async () => {
    const good = give;
    give = () => Promise.reject(new Error('not now'));
    const tokens = keeper();
    const both = [tokens.get(forever), tokens.get(forever)];
    for (const each of both) await assert.rejects(each, /not now/);
    assert.equal(asked, 1);
    give = good;
    assert.equal(await tokens.get(forever), 't2');
  });

  it('is fetched again by the next caller after a failed renewal', async () => {
    const tokens = keeper();
    await tokens.get(forever);
    now += 900;
    const good = give;
    give = () => Promise.reject(new Error('not now'));
    await assert.rejects(tokens.get(forever), /not now/);
    give = good;
    assert.equal(await tokens.get(forever), 't3');
    assert.equal(asked, 3);
  });

  it('is dropped when it was refused, but a newer token is kept', async () => {
    const tokens = keeper();
    await tokens.get(forever);
    await tokens.drop('t1');
    assert.equal(await tokens.get(forever), 't2');
    // Another caller reports late that the first token was refused.
    await tokens.drop('t1');
    assert.equal(await tokens.get(forever), 't2');
    assert.equal(asked, 2);
  });

  it('is shared only by callers with the same credentials', () => {
    const make = () => keeper();
    const mine = sharedTokenCache(['test', 'https://a', 'user', 'secret'], make);
    assert.equal(sharedTokenCache(['test', 'https://a', 'user', 'secret'], make), mine);
    for (const other of [
      ['test', 'https://b', 'user', 'secret'],
      ['test', 'https://a', 'user', 'other'],
      ['test', 'https://a', 'users', 'ecret'],
    ]) {
      assert.notEqual(sharedTokenCache(other, make), mine);
    }
  });
});
