import assert from 'node:assert/strict';
import type { SourceRef } from '../../../../src/runtime/storage/sourceRef';
import type { ConflictPolicy, RestoreChoices } from '../../../../src/core/model/model';
import type { RunningEngine } from '../../../programs/docker/engine';
import { actions, changeOf, SwarmFixture, wipeEngine } from '../support/swarmFixture';
import { sharedSwarm } from '../support/sharedSwarm';
import { inVolume } from '../support/adapterFixture';

const VOLUME = 'volume/alpha/data';

/** Files of all kinds, with names, owners and times that do not fit into the fields of an old tar. */
const FILL = `
  mkdir -p etc/private etc/empty a/b/c other; echo one > etc/app.conf; chmod 640 etc/app.conf; chown 33:34 etc/app.conf
  ln -s app.conf etc/current; ln -s /nowhere etc/gone; ln etc/app.conf etc/second; ln etc/app.conf etc/private/third
  echo s > etc/suid; chown 7:8 etc/suid; chmod 6755 etc/suid; ln etc/suid etc/suid2; mkfifo etc/pipe; mknod etc/null c 1 3
  echo cap > etc/cap; chown 5:5 etc/cap; setcap cap_net_bind_service=ep etc/cap; echo l > "etc/$(printf 'caf\\351')"
  l=$(printf 'x%.0s' $(seq 120)); mkdir etc/$l; echo l > etc/$l/$l; ln etc/$l/$l etc/longlink; ln -s $l$l etc/longsoft
  echo big > etc/owner; chown 3000000:4294967294 etc/owner; touch -d @8589934599 etc/owner; echo ü > 'etc/ü 100%41'
  chown 33:33 etc/private; chmod 700 etc/private; chmod 1777 etc/empty; touch -d 2001-02-03 etc/empty etc/private
  echo deep > a/b/c/file; chown 9:9 a a/b; chmod 2750 a/b; touch -d 2002-02-02 a/b/c a/b a
  echo x > other/first; ln other/first other/zweite; echo keep > other/keep; touch -d 2003-03-03 etc .`;

/** Lists the files below a path with all attributes that an engine preserves. */
const LIST = (path: string) => `
  { find ${path} -type d -printf '%p|%y|%m|%U:%G|%Ts\\n'; find ${path} ! -type d -printf '%p|%y|%m|%U:%G|%s|%Ts|%l|%n\\n'; } | sort
  find ${path} -type f -exec sha256sum {} + | sort; getcap -r ${path}; find ${path} -type c -exec stat -c '%n %t:%T' {} +`;

describe('Docker Swarm: restoring single files and folders', function () {
  this.timeout(300_000);
  let engine: RunningEngine;
  let site: SwarmFixture;
  let backup: SourceRef;
  const only = (paths: string[], conflict?: ConflictPolicy): { choices: RestoreChoices } => ({
    choices: {
      only: paths.map((path) => ({ kind: 'volume', name: `alpha/data/${path}` })),
      ...(conflict === undefined ? {} : { conflict }),
    },
  });
  const sh = (script: string) => inVolume(engine, 'data', script);

  before(async () => {
    site = await SwarmFixture.make();
    engine = await sharedSwarm('alpha');
    await sh(FILL);
    await inVolume(
      engine,
      'photos',
      'echo scan > scan; touch -d 1965-05-05 scan; touch -d 2300-01-01 .',
    );
    backup = await site.backUp(engine);
  });
  after(async () => {
    await wipeEngine(engine);
    await site.remove();
  });

  it('restores a folder with all its contents, and changes nothing else', async () => {
    const before = await sh(LIST('etc'));
    assert.match(before, /pipe\|p/);
    assert.match(before, /cap_net_bind_service/);
    const others = await sh(LIST('other a'));
    await sh('rm -r etc');
    const results = await site.restore(backup, engine, only(['etc']));
    assert.deepEqual(
      results.filter(({ result }) => result !== 'done'),
      [],
    );
    assert.equal(await sh(LIST('etc')), before);
    assert.equal(await sh(LIST('other a')), others);
    const again = await site.plan(backup, engine, only(['etc/']));
    assert.deepEqual(
      actions(again).filter((line) => !line.endsWith(' leave')),
      [],
    );
  });

  it('replaces what differs, links and times included', async () => {
    const before = await sh(LIST('etc'));
    await sh(`echo other > etc/second; rm etc/private/third; echo one > etc/private/third; chmod 600 etc/suid
      touch -d 2020-01-01 etc/cap; ln -sf elsewhere etc/current; rm etc/pipe; echo mine > etc/mine`);
    await site.restore(backup, engine, only(['etc/']));
    await sh('cat etc/mine; rm etc/mine; touch -d 2003-03-03 etc');
    assert.equal(await sh(LIST('etc')), before);
  });

  it('creates missing parent folders as they were, and accepts every path that ls prints', async () => {
    const before = await sh(LIST('a'));
    await sh('rm -r a');
    const plan = await site.plan(backup, engine, only(['a/b/c/file']));
    assert.deepEqual(actions(plan), [
      ...['a/', 'a/b/', 'a/b/c/', 'a/b/c/file'].map((path) => `${VOLUME}/${path} create`),
    ]);
    await site.runPlan(backup, engine, plan, only(['a/b/c/file']));
    assert.equal(await sh(LIST('a')), before);
    await sh(`rm -r etc/empty "etc/$(printf 'caf\\351')" 'etc/ü 100%41' etc/gone`);
    const paths = ['etc/empty/', 'etc/caf%E9', 'etc/ü 100%2541', 'etc/gone'];
    const results = await site.restore(backup, engine, only(paths));
    assert.deepEqual(
      results.map(({ id }) => id).sort(),
      paths.map((path) => `${VOLUME}/${path}`).sort(),
    );
    await sh(
      `test -d etc/empty; test -L etc/gone; test -f "etc/$(printf 'caf\\351')"; test -f 'etc/ü 100%41'`,
    );
  });

  it('restores a hard link as a link if its target is unchanged', async () => {
    await sh('rm other/zweite');
    const plan = await site.plan(backup, engine, only(['other/zweite']));
    const change = changeOf(plan, `${VOLUME}/other/zweite`);
    assert.ok('linkTo' in change);
    const { reason, linkTo } = change;
    assert.equal(linkTo, `${VOLUME}/other/first`);
    assert.equal(reason, `It becomes another name of the existing file ${linkTo}.`);
    await site.runPlan(backup, engine, plan, only(['other/zweite']));
    assert.equal((await sh('stat -c %h other/first other/zweite')).trim(), '2\n2');
    await sh('rm other/zweite; echo other > other/first');
    const other = await site.plan(backup, engine, only(['other/zweite']));
    assert.match(changeOf(other, `${VOLUME}/other/zweite`).reason ?? '', /a separate file/);
  });

  it('restores a hard link as a separate file if its target is missing, and says so', async () => {
    await sh('rm -f other/first other/zweite');
    const [result] = await site.restore(backup, engine, only(['other/zweite']));
    assert.equal(result?.result, 'done');
    assert.match(result.message ?? '', /other\/first/);
    assert.equal(await sh('cat other/zweite; ls other'), 'x\nkeep\nzweite\n');
    await site.restore(backup, engine, only(['other/']));
    assert.equal((await sh('stat -c %h other/first other/zweite')).trim(), '2\n2');
  });

  it('replaces a folder with a file, or a file with a folder, only on request', async () => {
    await sh(
      'rm etc/app.conf; mkdir etc/app.conf; echo precious > etc/app.conf/mine; rm -r a; echo file > a',
    );
    const file = await site.plan(backup, engine, only(['etc/app.conf']));
    assert.equal(file.possible, false);
    const conflict = changeOf(file, `${VOLUME}/etc/app.conf`);
    assert.deepEqual([conflict.action, conflict.code], ['conflict', 'otherKind']);
    assert.match(conflict.reason ?? '', /folder of this name with 1 file \(9 B\)/);
    const folder = await site.plan(backup, engine, only(['a/b/c/file']));
    assert.equal(folder.possible, false);
    assert.equal(await sh('cat etc/app.conf/mine a'), 'precious\nfile\n');
    const paths = ['etc/app.conf', 'a/b/c/file'];
    const replace = await site.plan(backup, engine, only(paths, 'replace'));
    assert.equal(changeOf(replace, `${VOLUME}/etc/app.conf`).destructive, true);
    await site.runPlan(backup, engine, replace, only(paths, 'replace'));
    assert.equal(await sh('cat etc/app.conf a/b/c/file'), 'one\ndeep\n');
  });

  it('reports times that the engine cannot set, and treats the volume as unchanged afterwards', async () => {
    const choices = { only: [{ kind: 'volume', name: 'photos' }] };
    await engine.docker('volume', 'rm', 'photos');
    const plan = await site.plan(backup, engine, { choices });
    assert.match(
      plan.items.find(({ code }) => code === 'swarm.lostTimes')?.detail ?? '',
      /2 files/,
    );
    await site.runPlan(backup, engine, plan, { choices });
    const again = await site.plan(backup, engine, { choices });
    assert.equal(changeOf(again, 'volume/alpha/photos').action, 'leave');
    await inVolume(engine, 'photos', 'echo other > scan; touch -d @0 scan');
    const other = await site.plan(backup, engine, { choices });
    assert.equal(changeOf(other, 'volume/alpha/photos').action, 'conflict');
  });
});
