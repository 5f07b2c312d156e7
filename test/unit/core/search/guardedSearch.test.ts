import assert from 'node:assert/strict';
import { describeValue, valueObject } from '../../../../src/core/contents/storedValue';
import type { ContentsObject } from '../../../../src/core/ports';
import { searchGuarded } from '../../../../src/core/search/guardedSearch';

function objectOf(text: string, path = 'kv/app/config', isSecret = false): ContentsObject {
  const value = Buffer.from(text);
  return valueObject(describeValue({ path, kind: 'key', value, isSecret }), () => value, {});
}

describe('A guarded search', () => {
  it('finds whole words, and takes the text literally', async () => {
    const object = objectOf('{"host": "db1.internal", "motd": "one\\ntwo (a+b)"}');
    for (const text of ['db1.internal', 'INTERNAL', 'two', '(a+b)']) {
      assert.equal(await searchGuarded(object, text), 'match', text);
    }
    for (const text of ['d', 'db', 'db1.int', 'nternal', 'db1.inter.al']) {
      assert.equal(await searchGuarded(object, text), 'noMatch', text);
    }
  });

  it('gives the same answer for any text if there may be a secret', async () => {
    for (const object of [
      objectOf('hunter2', 'kv/app/config', true),
      objectOf('hunter2', 'kv/app/master_key'),
      objectOf('postgres://app:hunter2@db/app'),
      objectOf('redis://:hunter2@cache'),
      objectOf('db:\n  password: |\n    hunter2'),
      objectOf('DB_PASS=hunter2'),
      objectOf('DB_PW=hunter2'),
      objectOf('root:hunter2@tcp(db:3306)/app'),
      objectOf('https://hooks.example/services/T0/hunter2'),
      objectOf('{"apiKey": "hunter2"}'),
      objectOf('-----BEGIN RSA PRIVATE KEY-----\nhunter2'),
      { ...objectOf('hunter2', 'volume/node1/data/.env'), stream: () => Promise.resolve() },
    ]) {
      assert.equal(await searchGuarded(object, 'hunter2'), 'masked');
      assert.equal(await searchGuarded(object, 'hunter9'), 'masked');
    }
  });

  it('skips binary values', async () => {
    assert.equal(await searchGuarded(objectOf('a\0b'), 'a'), 'binary');
  });
});
