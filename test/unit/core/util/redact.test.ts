import assert from 'node:assert/strict';
import { maskSharePasswords } from '../../../../src/core/util/redact';

const mask = (text: string) => maskSharePasswords(text);

describe('the password of a network share', () => {
  it('is masked in an engine’s message about a failed mount', () => {
    // The exact message of Docker 20.10.
    const said =
      "error while mounting volume '/var/lib/docker/volumes/nas/_data': failed to mount local volume: " +
      'mount //nas/share:/var/lib/docker/volumes/nas/_data, data: username=backup,password=Tr0ub4dor&3: permission denied';
    const shown = mask(said);
    assert.ok(!shown.includes('Tr0ub4dor'), shown);
    assert.match(
      shown,
      /mount \/\/nas\/share:.*username=backup,password=\*{8}: permission denied$/,
    );
  });

  it('is masked whatever characters it has, and the options after it stay', () => {
    for (const password of ['a', 'a b', 'a=b', 'a:b', 'a\\b', 'a"b', "a'b", 'a,,b', 'ä☂', '$&$1']) {
      for (const name of ['password', 'pass', 'passwd', 'PASSWORD']) {
        const options = `username=me,${name}=${password},vers=3.0`;
        assert.equal(mask(options), `username=me,${name}=********,vers=3.0`);
        const json = JSON.stringify({ Options: { o: options, type: 'cifs' } }, null, 2);
        const value = JSON.parse(mask(json)) as unknown;
        const o = `username=me,${name}=********,vers=3.0`;
        assert.deepEqual(value, { Options: { o, type: 'cifs' } });
        const last = { o: `${name}=${password}`, type: 'cifs' };
        const masked = { o: `${name}=********`, type: 'cifs' };
        assert.deepEqual(JSON.parse(mask(JSON.stringify(last))), masked);
      }
    }
  });

  it('is masked in the address of a share, and as an option of a plugin', () => {
    assert.equal(mask('at //me:s3cret@nas/share,'), 'at //me:********@nas/share,');
    assert.equal(mask('https://me:p@ss@nas:8080/dav'), 'https://me:********@nas:8080/dav');
    assert.equal(mask('{"password": "s3\\"cret"}'), '{"password": "********"}');
  });

  it('is the only thing that is masked', () => {
    for (const text of [
      'mount //nas/share: no such host, at http://10.0.0.1:2375/v1.41/volumes',
      'o=addr=10.0.0.1,rw,bypass=1 device=:/export user@host',
      '{"Image":"mirror.test:5000/web@sha256:00","Env":["MYSQL_PASSWORD_FILE=/run/secrets/a"]}',
    ]) {
      assert.equal(mask(text), text);
    }
  });
});
