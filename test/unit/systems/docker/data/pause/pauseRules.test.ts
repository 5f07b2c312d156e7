import assert from 'node:assert/strict';
import type { RunningContainer } from '../../../../../../src/systems/docker/data/pause/containers';
import {
  findPauseExclusion,
  findMountPort,
} from '../../../../../../src/systems/docker/data/pause/pauseRules';
import { findOwnContainerIds } from '../../../../../../src/systems/docker/cluster/ownContainer';

const OWN = 'ab'.repeat(32);
const container = (more: Partial<RunningContainer> = {}): RunningContainer => ({
  id: 'cd'.repeat(32),
  name: 'web.1.x',
  service: 'web',
  isRunning: true,
  isHealthy: false,
  writes: new Set<string>(),
  writesPaths: [],
  project: undefined,
  folders: [],
  ports: [],
  ...more,
});
const rules = {
  ownContainerIds: [OWN],
  sockets: ['/var/run/docker.sock'],
  ports: new Map([[2376, 'an engine']]),
  published: new Map([['proxy', [2376]]]),
  names: ['db', 'queue*'],
};

describe('Containers that a backup never pauses', () => {
  const why = (more: Partial<RunningContainer>) => findPauseExclusion(container(more), rules) ?? '';

  it('are its own, those that carry its engine connection, and those in neverPause', () => {
    assert.equal(why({}), '');
    assert.match(why({ id: OWN }), /this program runs in it/);
    for (const folder of ['/', '/var/run', '/var/run/docker.sock']) {
      assert.match(why({ folders: [folder] }), /socket/, folder);
    }
    assert.equal(why({ folders: ['/var/run/docker', '/srv'] }), '');
    assert.match(why({ ports: [80, 2376] }), /port 2376, and an engine/);
    assert.match(why({ service: 'proxy' }), /port 2376/);
    assert.match(why({ service: 'db' }), /neverPause/);
    assert.match(why({ name: 'queue-2', service: undefined }), /neverPause/);
    assert.equal(why({ service: 'db2' }), '');
  });

  it('include the container that this program runs in, however it is detected', async () => {
    const ids = (files: Record<string, string>, machine = 'laptop') =>
      findOwnContainerIds((path) => Promise.resolve(files[path] ?? ''), machine);
    const [mounts, groups] = ['/proc/self/mountinfo', '/proc/self/cgroup'] as const;
    const mounted = (at: string) =>
      `913 900 254:1 /docker/containers/${OWN}/hostname ${at} rw,relatime - ext4 /dev/vda1 rw`;
    assert.deepEqual(await ids({ [mounts]: mounted('/etc/hostname') }), [OWN]);
    // The host's view of another container.
    assert.deepEqual(await ids({ [mounts]: mounted('/var/lib/docker/x') }), []);
    assert.deepEqual(await ids({ [groups]: `0::/system.slice/docker-${OWN}.scope` }), [OWN]);
    assert.deepEqual(await ids({}, OWN.slice(0, 12)), [OWN.slice(0, 12)]);
    assert.deepEqual(await ids({}), []);
  });

  it('include the server that the backup folder is mounted from', async () => {
    const mounts = [
      '/dev/vda1 / ext4 rw 0 0',
      'nas:/a /mnt/my\\040vault nfs4 rw,port=0 0 0',
      '//nas/b /mnt/b cifs rw,port=1445 0 0',
      'me@nas: /mnt/b/c fuse.sshfs rw 0 0',
    ].join('\n');
    const port = (folder: string) => findMountPort(folder, Promise.resolve(mounts));
    assert.equal(await port('/mnt/my vault/prod'), 2049);
    assert.equal(await port('/mnt/b'), 1445);
    assert.equal(await port('/mnt/b/c/d'), 22);
    assert.equal(await port('/mnt/bc'), undefined);
  });
});
