import assert from 'node:assert/strict';
import { parseMountTable } from '../../../../../src/core/util/mountTable';
import {
  declaredStorageOf,
  isSameShare,
  storageAt,
  type Storage,
} from '../../../../../src/systems/docker/objects/storage';
import { volume } from '../../../../support/swarm/restoring';

/** `one share`, or the kinds of both. */
function relationOf(first: Storage, second: Storage): string {
  return isSameShare(first, second) ? 'one share' : `${first.kind}, ${second.kind}`;
}

describe('the storage of a volume on two nodes', () => {
  const nfs = (address: string, device = ':/export') => ({
    Options: { type: 'nfs', device, o: `addr=${address},rw` },
  });
  const cifs = (user: string) => ({
    Options: {
      type: 'cifs',
      device: `//${user}:s3cret@nas/home`,
      o: `username=${user},password=s3cret`,
    },
  });
  const storageOf = (fields: Record<string, unknown>) =>
    declaredStorageOf({
      id: 'volume/w1/data',
      kind: 'volume',
      name: 'data',
      value: volume('data', fields),
    });
  const cases: [string, string, Record<string, unknown>, Record<string, unknown>?][] = [
    ['NFS', 'one share', nfs('10.0.0.9')],
    ['CIFS', 'one share', cifs('me')],
    ['a global plugin', 'one share', { Driver: 'rexray', Scope: 'global' }],
    ['two servers', 'share, share', nfs('10.0.0.9'), nfs('10.0.0.8')],
    ['two exports', 'share, share', nfs('nas'), nfs('nas', ':/other')],
    ['the homes of two users', 'share, share', cifs('me'), cifs('you')],
    ['the engine’s folder', 'own, own', {}],
    ['disks with one name', 'own, own', { Options: { type: 'ext4', device: '/dev/sda1' } }],
    ['a local plugin', 'unknown, unknown', { Driver: 'local-persist' }],
    ['a bound folder', 'unknown, unknown', { Options: { type: 'none', o: 'bind', device: '/a' } }],
    ...['localhost', '127.0.1.1', '::1', 'host.docker.internal', '172.17.0.1', ''].map(
      (address): (typeof cases)[number] => [
        `NFS at "${address}"`,
        'unknown, unknown',
        nfs(address),
      ],
    ),
  ];
  for (const [title, expected, first, second = first] of cases) {
    it(`is "${expected}" for ${title}`, () => {
      assert.equal(relationOf(storageOf(first), storageOf(second)), expected);
    });
  }

  it('has no password in its key', () => {
    assert.doesNotMatch(JSON.stringify(storageOf(cifs('me'))), /s3cret/);
  });
});

describe('the storage of a folder on two nodes', () => {
  const mount = (root: string, point: string, rest: string) =>
    `9 1 8:1 ${root} ${point} rw - ${rest}`;
  const disk = (root: string, type = 'ext4') => mount(root, '/mnt', `${type} /dev/sda1 rw`);
  const nfs = (source: string, address = '10.0.0.9', point = '/mnt') =>
    mount('/', point, `nfs4 ${source} rw,addr=${address}`);
  const cases: [string, string, { first: string; second?: string; isOneKernel?: boolean }][] = [
    ['NFS', 'one share', { first: nfs('nas:/export') }],
    [
      'an export that is mounted at two depths',
      'one share',
      { first: nfs('nas:/export'), second: nfs('nas:/export/data', undefined, '/mnt/data') },
    ],
    ['GlusterFS', 'one share', { first: mount('/', '/mnt', 'fuse.glusterfs g1:/gv0 rw') }],
    [
      'a folder that one machine passes to both',
      'one share',
      { first: disk('/lab'), isOneKernel: true },
    ],
    ['a share that one node lacks', 'share, own', { first: nfs('nas:/export'), second: '' }],
    [
      'one name of two servers',
      'share, share',
      { first: nfs('nas:/export'), second: nfs('nas:/export', '10.0.0.8') },
    ],
    ['disks with one name', 'own, own', { first: disk('/') }],
    ['cloned machines', 'own, own', { first: disk('/lab') }],
    ['copies of a running machine', 'own, own', { first: disk('/'), isOneKernel: true }],
    ['their subvolumes', 'own, own', { first: disk('/@mnt', 'btrfs'), isOneKernel: true }],
    [
      'two folders of one machine',
      'own, own',
      { first: disk('/w1'), second: disk('/w2'), isOneKernel: true },
    ],
    ['a disk that covers a share', 'own, own', { first: `${nfs('nas:/export')}\n${disk('/')}` }],
    ['NFS at localhost', 'unknown, unknown', { first: nfs('nas:/export', '127.0.0.1') }],
    [
      'an unknown file system',
      'unknown, unknown',
      { first: mount('/', '/mnt', 'fuse.s3fs s3fs rw') },
    ],
    [
      'a share inside it',
      'unknown, unknown',
      { first: nfs('nas:/export', undefined, '/mnt/data/a') },
    ],
    [
      'a disk inside a share',
      'unknown, unknown',
      { first: `${nfs('nas:/export')}\n${mount('/', '/mnt/data/a', 'ext4 /dev/sdb rw')}` },
    ],
  ];
  for (const [title, expected, { first, second = first, isOneKernel }] of cases) {
    it(`is "${expected}" for ${title}`, () => {
      const entriesOf = (lines: string) =>
        parseMountTable(`${mount('/', '/', 'ext4 /dev/vda rw')}\n${lines}`);
      const mounts = new Map([
        ['w1', { bootId: 'a', entries: entriesOf(first) }],
        ['w2', { bootId: isOneKernel ? 'a' : 'b', entries: entriesOf(second) }],
      ]);
      const on = (node: string) => storageAt('/mnt/data', node, mounts);
      assert.equal(relationOf(on('w1'), on('w2')), expected);
    });
  }

  it('is not known without the mounts of its node', () => {
    assert.equal(storageAt('/mnt/data', 'w1', new Map()).kind, 'unknown');
  });
});
