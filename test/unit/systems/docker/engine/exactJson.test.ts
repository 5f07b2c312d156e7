import assert from 'node:assert/strict';
import { parseExact, stringifyExact } from '../../../../../src/systems/shared/exactJson';
import { fromJson } from '../../../../../src/systems/shared/jsonValues';
import { parseEngineMessage } from '../../../../../src/systems/docker/engine/apiText';
import { parseBundleHost } from '../../../../../src/systems/docker/engine/dockerFiles';

describe('the JSON parser for engine responses', () => {
  it('keeps integers that are too large for a number, and returns the others as numbers', () => {
    const text =
      '{"Index":18446744073709551615,"Min":-9223372036854775808,"Nano":9007199254740993,"Safe":9007199254740991,"Half":0.5,"Text":"18446744073709551615"}';
    const value = parseExact(text);
    assert.deepEqual(value, {
      Index: 18446744073709551615n,
      Min: -9223372036854775808n,
      Nano: 9007199254740993n,
      Safe: 9007199254740991,
      Half: 0.5,
      Text: '18446744073709551615',
    });
    assert.equal(stringifyExact(value), text);
  });

  it('behaves like JSON.parse if there are no large integers', () => {
    const text = '{"a":[1,-2.5e3,null,true,"\\u00e4"],"b":{}}';
    assert.deepEqual(parseExact(text), JSON.parse(text));
    assert.throws(() => parseExact('{"a":'), SyntaxError);
    assert.throws(() => parseExact('{"a":18446744073709551615'), SyntaxError);
  });

  it('does not treat a __proto__ key as the prototype', () => {
    const value = parseExact('{"__proto__":{"x":18446744073709551615}}') as object;
    assert.equal((value as { x?: unknown }).x, undefined);
    assert.deepEqual(Object.keys(value), ['__proto__']);
  });
});

describe('the JSON parser for definitions in a backup', () => {
  it('needs little more memory than a long text has', () => {
    const text = JSON.stringify({ Data: 'x'.repeat(4e6) });
    const before = process.memoryUsage().heapUsed;
    const value = fromJson(text) as { Data: string };
    assert.ok(process.memoryUsage().heapUsed - before < 20e6);
    assert.equal(value.Data.length, 4e6);
  });

  it('refuses nesting that later steps could not follow', () => {
    assert.throws(() => fromJson('['.repeat(100_000) + ']'.repeat(100_000)), RangeError);
  });
});

describe('error messages of an engine', () => {
  it('are reduced to one line, whether or not they are JSON', () => {
    assert.equal(parseEngineMessage('{"message":"No such\\n image."}'), 'No such image');
    assert.equal(parseEngineMessage('<html>\nbad gateway</html>'), '<html> bad gateway</html>');
    assert.equal(parseEngineMessage('x'.repeat(5000)).length, 2000);
  });

  it('have the password of a share masked', () => {
    const words = parseEngineMessage(
      '{"message":"mount //n/s, data: password=s3cret,vers=3: no host"}',
    );
    assert.equal(words, 'mount //n/s, data: password=********,vers=3: no host');
  });
});

describe('the env.sh of a client bundle', () => {
  it('gives the engine’s address, however it is quoted', () => {
    const real =
      'export DOCKER_TLS_VERIFY=1\nexport DOCKER_CERT_PATH="$(pwd)"\r\nexport DOCKER_HOST=tcp://ucp:443\n#\n# Run this\n';
    assert.equal(parseBundleHost(real), 'tcp://ucp:443');
    assert.equal(parseBundleHost('export DOCKER_HOST="tcp://a:1"'), 'tcp://a:1');
    assert.equal(parseBundleHost("DOCKER_HOST='tcp://a:1' # here"), 'tcp://a:1');
  });

  it('is never run', () => {
    for (const hostile of [
      'export DOCKER_HOST=$(id)',
      'export DOCKER_HOST="`id`"',
      'export DOCKER_HOST=tcp://$HOST',
      '# export DOCKER_HOST=tcp://a:1',
      'export DOCKER_HOST=',
      'export OTHER_DOCKER_HOST=tcp://a:1',
      '',
    ]) {
      assert.equal(parseBundleHost(hostile), undefined, hostile);
    }
  });
});
