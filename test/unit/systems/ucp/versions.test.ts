import assert from 'node:assert/strict';
import { backupArguments, resolveUcpVersion } from '../../../../src/systems/ucp/versions';

const table = [
  { text: '2.1.4', image: 'docker/ucp:2.1.4', id: true, stops: true, shortest: 1, rule: 'older' },
  { text: '2.2.9', image: 'docker/ucp:2.2.9', id: true, stops: true, shortest: 1, rule: 'older' },
  { text: '3.0.0', image: 'docker/ucp:3.0.0', id: true, stops: true, shortest: 12, rule: 'older' },
  {
    text: '3.1.15',
    image: 'mirantis/ucp:3.1.15',
    id: true,
    stops: true,
    shortest: 12,
    rule: 'older',
  },
  {
    text: '3.2.0',
    image: 'docker/ucp:3.2.0',
    id: false,
    stops: false,
    shortest: 12,
    rule: 'current',
  },
  {
    text: '3.2.15',
    image: 'mirantis/ucp:3.2.15',
    id: false,
    stops: false,
    shortest: 12,
    rule: 'current',
  },
  {
    text: '3.3.0',
    image: 'docker/ucp:3.3.0',
    id: false,
    stops: false,
    shortest: 12,
    rule: 'current',
  },
  {
    text: '3.8.1',
    image: 'mirantis/ucp:3.8.1',
    id: false,
    stops: false,
    shortest: 12,
    rule: 'current',
  },
];
const long = 'twelve chars';

describe('Versions of UCP and MKE', () => {
  for (const { text, image, id, stops, shortest, rule } of table) {
    it(`${text} takes its own options`, () => {
      const version = resolveUcpVersion(text);
      assert.equal(version.image, image);
      assert.equal(version.stopsContainers, stops);
      assert.equal(version.rule, rule);
      assert.equal(version.minPassphraseLength, shortest);
      assert.ok(version.isDocumented);
      const own = id ? ['--jsonlog', '--id', 'abc'] : ['--jsonlog'];
      assert.deepEqual(backupArguments(version, { instance: 'abc', passphrase: undefined }), [
        ...own,
        ...(id ? [] : ['--no-passphrase']),
      ]);
      assert.deepEqual(backupArguments(version, { instance: 'abc', passphrase: long }), [
        ...own,
        '--passphrase',
        long,
      ]);
      const tooShort = 'x'.repeat(shortest - 1);
      assert.throws(
        () => backupArguments(version, { instance: 'abc', passphrase: tooShort }),
        (error: Error) =>
          'code' in error &&
          error.code === 'ucp.passphraseTooShort' &&
          (tooShort === '' || !error.message.includes(tooShort)),
      );
    });
  }

  it('have their image in the repository where the vendor published it', () => {
    const images = ['3.1.14', '3.1.15', '3.2.7', '3.2.8', '3.3.1', '3.3.2', '3.4.0', '3.0.17'];
    assert.deepEqual(
      images.map((text) => resolveUcpVersion(text).repository === 'mirantis/ucp'),
      [false, true, false, true, false, true, true, false],
    );
  });

  it('use the repository from the configuration', () => {
    assert.equal(
      resolveUcpVersion('3.8.1', 'registry.local/ucp').image,
      'registry.local/ucp:3.8.1',
    );
  });

  it('name the product as its vendor does', () => {
    assert.equal(resolveUcpVersion('3.2.4').title, 'Docker UCP 3.2.4');
    assert.equal(resolveUcpVersion('v3.7.2-tp1').title, 'Mirantis MKE 3.7.2-tp1');
  });

  it('are marked as undocumented if they are newer than those known', () => {
    assert.equal(resolveUcpVersion('3.10.0').isDocumented, false);
    assert.equal(resolveUcpVersion('3.10.0').choosesPassphrase, true);
  });

  it('are refused if they are another product, too old or invalid', () => {
    const code = (text: string): unknown => {
      try {
        resolveUcpVersion(text);
        return undefined;
      } catch (error) {
        return (error as { code: string }).code;
      }
    };
    assert.equal(code('4.0.0'), 'ucp.otherProduct');
    assert.equal(code('10.1'), 'ucp.otherProduct');
    assert.equal(code('1.1.2'), 'ucp.tooOld');
    for (const text of ['', 'latest', '3', '3.x', '3.2.1; rm -rf /', `3.2.${'9'.repeat(100)}`]) {
      assert.equal(code(text), 'ucp.unknownVersion', text);
    }
  });

  it('require the instance ID if the product does', () => {
    assert.throws(() =>
      backupArguments(resolveUcpVersion('3.1.0'), { instance: undefined, passphrase: undefined }),
    );
  });
});
