import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import * as fc from 'fast-check';
import {
  isRemote,
  joinAddress,
  locationText,
  parseCopyAddress,
  splitAddress,
} from '../../../../src/core/copies/copyAddress';

describe('a copy address', () => {
  it('is a bucket, an rclone remote or a folder', () => {
    assert.deepEqual(parseCopyAddress('s3://box/a/b/'), {
      kind: 's3',
      bucket: 'box',
      prefix: 'a/b',
      options: {},
    });
    const full = parseCopyAddress('s3://box?endpoint=https://x:9000&region=eu&path-style=false');
    assert.ok(typeof full === 'object' && full.kind === 's3');
    assert.deepEqual(full.options, {
      endpoint: 'https://x:9000',
      region: 'eu',
      'path-style': 'false',
    });
    assert.deepEqual(parseCopyAddress('rclone:nas:a/b'), { kind: 'rclone', remote: 'nas:a/b' });
    assert.deepEqual(parseCopyAddress('/mnt/nas'), { kind: 'folder', path: '/mnt/nas' });
    assert.deepEqual(parseCopyAddress('C:\\backups'), { kind: 'folder', path: 'C:\\backups' });
  });

  it('is refused with the reason if it is invalid or contains a secret', () => {
    for (const [text, told] of [
      ['s3://', /s3:\/\/BUCKET\/PREFIX/],
      ['s3://id:key@box', /Do not write keys/],
      ['s3://box?endpoint=http://id:key@x', /Do not write keys/],
      ['s3://box?endpoint=x', /endpoint as an address/],
      ['s3://box?path-style=yes', /true or false/],
      ['s3://box?encryption=rot13', /AES256 or aws:kms/],
      ['s3://box?acl=public', /option "acl"/],
      ['rclone:nas', /rclone:REMOTE:PATH/],
      ['rclone:--config:x', /rclone:REMOTE:PATH/],
      ['s3://AKIAIOSFODNN7EXAMPLE:a/b@box', /Do not write keys/],
      ['s3://nas:9000/box/a', /"s3:\/\/box\/a\?endpoint=https:\/\/nas:9000"/],
      ['sftp://host/a', /rclone supports most/],
      ['sftp://id:key@host/a', /rclone supports most/],
      ['sftp:id:key@nas:/a', /"rclone:nas:\/a"/],
      ['', /Use s3:/],
    ] as const) {
      const read = parseCopyAddress(text);
      assert.ok(typeof read === 'string', text);
      assert.match(read, told);
      assert.doesNotMatch(read, /id:key/);
    }
  });

  it('is refused with the correct spelling if it has a colon and is not a path', () => {
    for (const [text, told] of [
      ['nas:consul', '"rclone:nas:consul" for a remote'],
      ['nas:consul', '"./nas:consul" for a folder'],
      ['b2:bucket/consul', '"rclone:b2:bucket/consul"'],
      ['sftp:ops@nas:/srv/consul', '"rclone:nas:/srv/consul"'],
      ['nas:/volume1/consul', '"rclone:nas:/volume1/consul"'],
      ['s3:http://127.0.0.1:1/backups', '"s3://backups?endpoint=http://127.0.0.1:1"'],
      ['s3:s3.amazonaws.com/backups/a', '"s3://backups/a"'],
      ['s3:https://s3.amazonaws.com/backups/a', '"s3://backups/a"'],
      ['s3:backups/a', '"s3://backups/a"'],
      ['file:///srv/b', '"/srv/b"'],
      ['a/b:c', '"./…"'],
      ['x:y', '"./x:y"'],
    ] as const) {
      const read = parseCopyAddress(text);
      assert.ok(
        typeof read === 'string' && read.includes(told),
        `${text}: ${JSON.stringify(read)}`,
      );
    }
    for (const path of [
      '/a:b/100%?x=1#c',
      './nas:consul',
      '../a:b',
      '~/a:b',
      '~',
      '.',
      'C:\\a:b',
      'c:/a',
      '\\\\nas\\a',
      'a',
      'a b/100% #c?d=e',
      ' a',
      '/',
    ]) {
      assert.deepEqual(parseCopyAddress(path), { kind: 'folder', path });
    }
  });

  it('accepts both literal and percent-encoded names', () => {
    for (const [text, bucket, prefix] of [
      ['s3://backups/100% sure/consul', 'backups', '100% sure/consul'],
      ['s3://b/my%20folder/100%25', 'b', 'my folder/100%'],
      ['s3://b/my folder/#1', 'b', 'my folder/#1'],
      ['s3://b/what?/é', 'b', 'what?/é'],
      ['s3://b/what?', 'b', 'what'],
      ['s3://tenant:box/a', 'tenant:box', 'a'],
      ['s3://my_Box%/a', 'my_Box%', 'a'],
    ] as const) {
      assert.deepEqual(parseCopyAddress(text), { kind: 's3', bucket, prefix, options: {} });
      const options = { endpoint: 'http://x:1', profile: 'a b+c' };
      const more = `${text.replace(/\?$/, '')}?endpoint=http://x:1&profile=a%20b%2Bc`;
      assert.deepEqual(parseCopyAddress(more), { kind: 's3', bucket, prefix, options });
    }
    assert.deepEqual(parseCopyAddress('rclone:nas:100%/#?a=b'), {
      kind: 'rclone',
      remote: 'nas:100%/#?a=b',
    });
  });

  it('is joined with a file name and split again, for any names', async () => {
    const signs = ['a', ' ', '%', '#', '?', '&', '=', ':', '@', '+', 'é', '.', '\\'];
    const name = fc
      .array(fc.constantFrom(...signs, '%20', '?region=x', '?a=b'), { minLength: 1 })
      .map((parts) => parts.join(''));
    const path = fc.array(name, { maxLength: 3 }).map((parts) => parts.join('/'));
    const options = fc.constantFrom('', '?region=eu', '?endpoint=http://x:1&region=eu');
    const address = fc.oneof(
      fc.tuple(path, options).map(([inner, query]) => `s3://box/${inner}${query}`),
      fc.tuple(fc.constantFrom('', '/'), path).map(([top, inner]) => `rclone:nas:${top}${inner}`),
      fc.tuple(fc.constantFrom('/', './', 'C:/'), path).map(([top, inner]) => top + inner),
    );
    await fc.assert(
      fc.property(address, name, (to, file) => {
        const joined = joinAddress(to, `prod/${file}`);
        const split = splitAddress(joined);
        assert.deepEqual([split?.cluster, split?.file], ['prod', file]);
        const again = split?.address ?? '';
        assert.equal(joinAddress(again, `prod/${file}`), joined);
        assert.equal(isRemote(again), isRemote(to));
        const one = parseCopyAddress(to);
        const other = parseCopyAddress(again);
        if (isRemote(to)) assert.deepEqual(other, one);
        else assert.equal(resolve(again), resolve(to));
      }),
      { numRuns: 2_000 },
    );
  });

  it('is joined with a file name and split again', () => {
    for (const [address, joined] of [
      ['s3://box', 's3://box/prod/x.snap'],
      ['s3://box/a/?region=eu', 's3://box/a/prod/x.snap?region=eu'],
      ['rclone:nas:', 'rclone:nas:prod/x.snap'],
      ['rclone:nas:a', 'rclone:nas:a/prod/x.snap'],
    ] as const) {
      assert.equal(joinAddress(address, 'prod/x.snap'), joined);
      const split = splitAddress(joined);
      assert.deepEqual(split, {
        address: address.replace('a/?', 'a?'),
        cluster: 'prod',
        file: 'x.snap',
      });
    }
    assert.equal(splitAddress('s3://box'), undefined);
    assert.ok(isRemote('S3://box') && isRemote('rclone:a:') && !isRemote('./s3'));
    assert.equal(locationText('s3://box/a?endpoint=x'), 's3://box/a');
    assert.equal(locationText('/mnt/what?'), '/mnt/what?');
  });
});
