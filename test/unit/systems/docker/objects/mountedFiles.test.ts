import assert from 'node:assert/strict';
import { askedValueOf } from '../../../../../src/core/model/changeGuards';
import type { FileFact } from '../../../../../src/systems/docker/changes/model';
import { parseMemberName } from '../../../../../src/systems/docker/archive/members';
import { definitionMember } from '../../../../../src/systems/docker/archive/layout';
import { projectFileNotices } from '../../../../../src/systems/docker/compose/files/decideFile';
import { resolveBackupScope } from '../../../../../src/systems/docker/inventory/scope';
import { container, engineBackup, engineWith, file } from '../../../../support/swarm/containers';
import { planOf } from '../../../../support/swarm/restoring';

const config = file('config', 'srv/shop/site.conf', 'listen 80;');
const secret = file('secret', 'srv/shop/key.txt');
const bind = (Source: string) => ({ Type: 'bind', Source, Destination: '/x', RW: false });
const web = container('web', {
  mounts: ['/srv/shop/site.conf', '/srv/shop/key.txt', '/srv/data'].map(bind),
});
const backup = engineBackup([secret, config, web]);
const at = (state: FileFact['state'], more?: Partial<FileFact>) => ({
  facts: {
    images: new Map(),
    contents: new Map(),
    files: new Map([
      ['node1:/srv/shop/site.conf', { state, ...more }],
      ['node1:/srv/shop/key.txt', { state, ...more }],
    ]),
    paths: new Map([
      ['node1:/srv/shop/site.conf', state === 'missing' ? ('missing' as const) : 'found'],
      ['node1:/srv/shop/key.txt', state === 'missing' ? ('missing' as const) : 'found'],
    ] as const),
  },
});

describe('the handling of files that Compose projects mount', () => {
  it('writes a config only if it is missing, and names the path', () => {
    const plan = planOf(backup, engineWith([]), {}, at('missing'));
    assert.equal(plan[config.id]?.action, 'create');
    assert.match(plan[config.id]?.reason ?? '', /\/srv\/shop\/site\.conf is written on node1/);
    assert.equal(planOf(backup, engineWith([]), {}, at('same'))[config.id]?.action, 'leave');
  });

  it('overwrites a file only if that was selected', () => {
    const skipped = planOf(backup, engineWith([]), {}, at('differs'))[config.id];
    assert.equal(skipped?.action, 'conflict');
    const choices = { conflict: 'replace' as const };
    const replaced = planOf(backup, engineWith([]), choices, at('differs'))[config.id];
    assert.deepEqual([replaced?.action, replaced?.destructive], ['update', true]);
  });

  it('asks for the value of a missing secret, and keeps an existing one', () => {
    const asked = planOf(backup, engineWith([]), {}, at('missing'));
    assert.deepEqual(
      [asked[secret.id]?.code, askedValueOf(asked[secret.id] ?? assert.fail())?.given],
      ['payloadMissing', false],
    );
    assert.equal(asked[web.id]?.code, 'pathMissing');
    const payloads = { [secret.id]: 'aHVzaA==' };
    const given = planOf(backup, engineWith([]), {}, { ...at('missing'), payloads });
    assert.deepEqual([given[secret.id]?.action, given[web.id]?.action], ['create', 'create']);
    assert.equal(planOf(backup, engineWith([]), {}, at('same'))[secret.id]?.action, 'leave');
  });

  it('does not fail for a missing secret that no container mounts', () => {
    const plan = planOf(
      engineBackup([secret, container('web')]),
      engineWith([]),
      {},
      at('missing'),
    );
    assert.deepEqual([plan[secret.id]?.action, plan[web.id]?.action], ['leave', 'create']);
    assert.equal(askedValueOf(plan[secret.id] ?? assert.fail())?.given, false);
  });

  it('replaces no folder, no skipped path, and no file that the safety backup would lack', () => {
    const codes = [
      at('otherKind'),
      at('unknown'),
      at('missing', { isSkipped: true }),
      at('differs', { isSkipped: true }),
      at('differs', { unsaved: 'It is too large.' }),
    ].map((facts) => {
      const change = planOf(backup, engineWith([]), { conflict: 'replace' }, facts)[config.id];
      return change?.action === 'cannot' && change.code;
    });
    assert.deepEqual(codes, [
      'otherKind',
      'pathMissing',
      'unsafeContent',
      'unsafeContent',
      'notInSafetyBackup',
    ]);
  });

  it('neither creates nor starts a container whose mounted file has a folder in its place', () => {
    const stopped = {
      ...web,
      value: { ...web.value, State: { Status: 'exited', Running: false } },
    };
    for (const live of [[], [stopped]]) {
      const plan = planOf(backup, engineWith(live), { conflict: 'replace' }, at('otherKind'));
      assert.equal(plan[web.id]?.action, 'cannot');
      assert.match(plan[web.id]?.reason ?? '', /key\.txt, which can't be restored/);
    }
  });

  it('names the existing secrets that could not be compared', () => {
    const changes = Object.values(planOf(backup, engineWith([]), {}, at('same')));
    const titles = (secrets: Record<string, string>) =>
      [...projectFileNotices({ source: { ...backup, secrets } }, changes)].map(
        ({ title }) => title,
      );
    assert.deepEqual(titles({}), ['Kept, but not compared: /srv/shop/key.txt']);
    assert.deepEqual(titles({ [secret.id]: 'aHVzaA==' }), []);
  });

  it('never writes to a path that contains ".."', () => {
    const sly = file('config', 'srv/../etc/cron.d/x', 'a');
    const change = planOf(engineBackup([sly]), engineWith([]), { conflict: 'replace' })[sly.id];
    assert.deepEqual([change?.action, change?.code], ['cannot', 'unsafeContent']);
  });

  it('makes no container and writes no file in a rehearsal', () => {
    const answers = { rehearsal: 'yes' };
    const plan = planOf(backup, engineWith([]), { answers, conflict: 'replace' }, at('missing'));
    assert.deepEqual([...new Set(Object.values(plan).map(({ action }) => action))], ['cannot']);
  });

  it('selects the files with their container', () => {
    const { definitions } = resolveBackupScope(backup.definitions, {
      only: [{ kind: 'container', name: 'web' }],
    });
    assert.equal(definitions.length, 3);
  });

  it('stores each file under a member name that can be parsed back', () => {
    const member = parseMemberName(definitionMember(config));
    assert.deepEqual(member, {
      kind: 'definition',
      of: 'config',
      name: 'srv/shop/site.conf',
      node: 'node1',
    });
  });
});
