import assert from 'node:assert/strict';
import { mkdir, readdir, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { RunningEngine } from '../../../programs/docker/engine';
import { runInNode } from '../../../programs/docker/labNode';
import { startSwarm, type RunningSwarm } from '../../../programs/docker/swarm';
import { waitFor } from '../../../programs/wait';
import { printedBlock } from '../../../support/printedCommands';
import { createService, inVolume } from '../support/adapterFixture';
import { outputSchemas } from '../../cli/support/outputSchemas';
import { onTerminal } from '../../cli/support/onTerminal';
import { CliWorkspace } from '../../cli/support/cliWorkspace';
import { runPrinted } from '../../cli/support/docsCommands';

describe('Docker Swarm: a restore after a worker is lost @repeatable', function () {
  this.timeout(300_000);
  let swarm: RunningSwarm;

  before(async () => {
    swarm = await startSwarm(3, { workers: 2, initArgs: ['--dispatcher-heartbeat', '2s'] });
  });
  after(() => swarm.stop());

  it('proposes a replacement, reports services without their data, moves them to it, and keeps a share', async () => {
    const [manager, lost, spare] = swarm.engines;
    assert.ok(manager && lost && spare);
    const cli = new CliWorkspace(join(manager.folder, 'operator'));
    // Each node mounts one folder, as it would mount an NFS export.
    const [exported, share] = [join(manager.folder, 'exported'), join(manager.folder, 'share')];
    for (const folder of [
      share,
      exported,
      ...['uploads', 'media'].map((name) => join(exported, name)),
    ])
      await mkdir(folder);
    for (const { node } of swarm.engines) await runInNode(node, 'mount', '--bind', exported, share);
    const addToShare = async (file: string) => {
      for (const name of ['uploads', 'media']) await writeFile(join(exported, name, file), file);
    };
    const shareFiles = async () =>
      (await readdir(exported, { recursive: true })).filter((path) => path.includes('/')).sort();
    await addToShare('old');
    // Both workers have a folder of their own at this path.
    const own = join(manager.folder, 'own');
    await mkdir(own);
    for (const { node, hostname } of [lost, spare]) {
      await runInNode(node, 'mount', '-t', 'tmpfs', 'own', own);
      await runInNode(node, 'touch', join(own, hostname));
    }
    const connect = (...workers: RunningEngine[]) =>
      cli.configure({
        prod: {
          system: 'swarm',
          host: manager.host,
          engines: workers.map(({ host }) => ({ host })),
          folders: { include: [join(share, 'uploads'), own] },
        },
      });
    const setAvailability = ({ hostname }: RunningEngine, availability: string) =>
      manager.docker('node', 'update', '--availability', availability, hostname);
    for (const engine of swarm.engines) await engine.importBusybox('shell:1');
    for (const engine of [manager, spare]) await setAvailability(engine, 'pause');
    const services = { db: ['--constraint', `node.hostname==${lost.hostname}`], web: [] };
    for (const [name, options] of Object.entries(services)) {
      await inVolume(lost, name, `echo ${name} > file`);
      const mount = ['--mount', `type=volume,source=${name},target=/v`];
      await createService(manager, name, [...mount, '--stop-grace-period', '1s', ...options]);
    }
    const bound = ['-o', 'type=none', '-o', 'o=bind', '-o', `device=${join(share, 'media')}`];
    for (const engine of swarm.engines) await engine.docker('volume', 'create', ...bound, 'media');
    await createService(manager, 'site', [
      ...['--mount', `type=bind,source=${join(share, 'uploads')},target=/uploads`],
      ...['--mount', 'type=volume,source=media,target=/media', '--stop-grace-period', '1s'],
    ]);
    for (const engine of [manager, spare]) await setAvailability(engine, 'active');
    await createService(manager, 'agent', [
      ...['--mode', 'global', '--constraint', 'node.role==worker'],
      ...['--mount', `type=bind,source=${own},target=/own`, '--stop-grace-period', '1s'],
    ]);
    const agentOn = (engine: RunningEngine) =>
      waitFor(
        'agent to start',
        async () => (await engine.docker('ps', '-q', '--filter', 'name=agent')).trim() || undefined,
        { timeoutMs: 120_000 },
      );
    for (const engine of [lost, spare]) await agentOn(engine);
    await connect(lost, spare);
    const { id, inventory } = outputSchemas.create.parse(await cli.json(['backup', 'prod'])).backup
      .manifest;
    const savedShares = Object.keys(inventory?.stored ?? {}).filter((place) =>
      /media|uploads/.test(place),
    );
    const uploads = `folder/${lost.hostname}${share}/uploads`;
    assert.deepEqual(savedShares.sort(), [uploads, `volume/${lost.hostname}/media`]);
    assert.doesNotMatch((await cli.run(['status', 'prod', '--json'])).out, /"newPlace"/);
    const compared = await cli.run(['diff', 'prod']);
    assert.equal(compared.code, 0, compared.out);
    assert.doesNotMatch(compared.err, /not compared/);

    await setAvailability(spare, 'pause');
    await lost.kill();
    await waitFor(
      'web to start on the manager, with an empty volume',
      async () => (await manager.docker('ps', '-q', '--filter', 'volume=web')) || undefined,
      { timeoutMs: 120_000 },
    );
    await waitFor(
      'site to start on the manager',
      async () => (await manager.docker('ps', '-q', '--filter', 'volume=media')) || undefined,
      { timeoutMs: 120_000 },
    );
    await addToShare('new');
    const newerFiles = await shareFiles();
    await setAvailability(spare, 'active');
    await connect(spare);
    const restore = async (...options: string[]) => {
      const { code, out, err } = await cli.run(['restore', id, '--to', 'prod', ...options]);
      return { code, text: `${out}${err}`.replace(/\s+/g, ' ') };
    };
    const answer = `node:${lost.hostname}=${spare.hostname}`;
    const planned = await restore('--dry-run');
    assert.match(planned.text, new RegExp(`To continue, run:.* --answer ${answer}`));

    const asked = await onTerminal(cli, `cluster-backup restore ${id} --to prod`, [
      [/\(proposed\)[^]*Replacement for node[^]*to skip/, ''],
      [/Creates[^]*(Type |y\/N)/i, 'no'],
    ]);
    assert.match(asked.text, new RegExp(`Creates.*volume/${spare.hostname}/db`));
    assert.match(asked.text, /Replaces.*service\/db, service\/web/);
    assert.doesNotMatch(asked.text, /be lost from/);
    assert.doesNotMatch(asked.text, /Replace what differs|Replaces.*(site|media|uploads)/);

    const skips = ['skip', 'service/db=skip', 'service/web=skip'].flatMap((policy) => [
      '--conflict',
      policy,
    ]);
    const kept = await restore('--answer', answer, ...skips, '--yes', '--verbose');
    assert.equal(kept.code, 4, kept.text);
    assert.match(
      kept.text,
      /service\/db: A task is pending: [^.]+\. Check .* meets node\.hostname/,
    );
    assert.match(kept.text, new RegExp(`done: volume/${spare.hostname}/db`));
    assert.match(kept.text, new RegExp(`Results.*docker node rm ${lost.hostname}`));
    assert.doesNotMatch(kept.text, /db was started again/);
    assert.match(kept.text, new RegExp(`service/web: A task runs on ${manager.hostname}, but`));

    const ofLostNode = [
      'service/db',
      'service/web',
      `volume/${lost.hostname}`,
      `folder/${lost.hostname}`,
    ];
    const policies = ofLostNode.flatMap((path) => ['--conflict', `${path}=replace`]);
    const replaced = await restore('--answer', answer, ...policies, '--conflict', 'skip', '--yes');
    assert.equal(replaced.code, 0, replaced.text);
    for (const name of Object.keys(services)) {
      const task: string = await spare.docker('ps', '-q', '--filter', `volume=${name}`);
      assert.equal(await spare.docker('exec', task.trim(), 'cat', '/v/file'), `${name}\n`);
    }
    assert.deepEqual(await shareFiles(), newerFiles);
    assert.equal(
      await spare.docker('exec', await agentOn(spare), 'ls', '/own'),
      `${spare.hostname}\n`,
    );
    assert.ok(replaced.text.includes(`folder/${lost.hostname}${own}`), replaced.text);

    // The lost node's folder can be restored beside that of its replacement.
    const beside = printedBlock('docs/swarm-recovery.md', 'Replace a lost worker', {
      BACKUP: id,
      'node:w1=w3': answer,
      'folder/w1': `folder/${lost.hostname}`,
      '/srv/data': own,
    });
    await runPrinted(cli, [beside]);
    await runInNode(spare.node, 'test', '-f', join(`${own}-old`, lost.hostname));

    // Another node reads the share now, and it stays one place.
    await manager.docker('node', 'rm', '--force', lost.hostname);
    const later = outputSchemas.create.parse(await cli.json(['backup', 'prod'])).backup.manifest.id;
    const printed = async (...args: string[]) => (await cli.run(args)).out;
    for (const place of [
      `volume/${spare.hostname}/media`,
      `folder/${spare.hostname}${share}/uploads`,
    ]) {
      assert.ok((await printed('ls', id, dirname(place))).includes(`${place}/`));
      assert.ok((await printed('ls', id, place)).includes(`${place}/old`));
      assert.equal(await printed('cat', later, `${place}/new`), 'new');
      assert.match(await printed('diff', id, later, '--only', `${place}/`), /^\+ \S+\/new\n$/);
    }
    const history = await printed('history', 'prod', `${uploads}/old`, '--json');
    assert.equal((JSON.parse(history) as { versions: unknown[] }).versions.length, 1);
    const saved = join(cli.folder, 'saved');
    await cli.json(['export', id, saved, '--only', `volume/${spare.hostname}/`]);
    assert.deepEqual(await readdir(join(saved, spare.hostname, 'media')), ['old']);
    const placement = '{{json .Spec.TaskTemplate.Placement}}';
    assert.doesNotMatch(
      await manager.docker('service', 'inspect', '-f', placement, 'site'),
      /node\./,
    );

    // An empty share is filled. One with files is replaced only by name, which can be that of any of its nodes.
    for (const file of ['old', 'new']) await rm(join(exported, 'uploads', file));
    await spare.docker(
      'run',
      '-d',
      '--stop-timeout=1',
      '--name',
      'reader',
      '-v',
      'media:/v',
      'shell:1',
      'sleep',
      '1000',
    );
    const media = `volume/${manager.hostname}/media`;
    const only = ['--only', media, '--only', `folder/${spare.hostname}${share}/uploads`];
    const chosen = await restore(...only, '--conflict', `${media}=replace`, '--yes');
    assert.equal(chosen.code, 0, chosen.text);
    assert.match(chosen.text, /Replaces shared volume media/);
    assert.match(chosen.text, /Stops (?=.*site)(?=.*reader)/);
    assert.deepEqual(await shareFiles(), ['media/old', 'uploads/old']);
    assert.equal((await spare.docker('exec', 'reader', 'ls', '/v')).trim(), 'old');

    await addToShare('newest');
    await runPrinted(cli, [
      printedBlock('docs/swarm.md', 'Back up a share', { prod: id, 'volume/w1/uploads': media }),
    ]);
    assert.deepEqual(await shareFiles(), ['media/old', 'uploads/newest', 'uploads/old']);
  });
});
