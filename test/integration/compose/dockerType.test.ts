import assert from 'node:assert/strict';
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { outputSchemas } from '../cli/support/outputSchemas';
import { ComposeMachine } from './support/composeMachine';
import { withoutLocalServers } from '../../support/machines/isolation';

const SHOP = `services:
  web:
    image: shell:1
    command: sleep 1000
    stop_grace_period: 0s
    volumes: ['data:/data', './site.conf:/etc/site.conf:ro', './files:/files']
volumes: { data: {} }
`;

/** Codes, selectors, labels and options of Compose, what any project counts, and the test's own folder. */
const STABLE = /container or service|\bswarm\.\w+|\bstack[:/]|(\.|--)services?\b|backup-swarm-/g;
const SWARM_WORDS = /swarm|quorum|manager|raft|stack|service|\bnodes?\b/i;

describe('The cluster type Docker', () => {
  let machine: ComposeMachine;
  let at: CliWorkspace;
  const configure = (system: string) =>
    at.configure({ shop: { system, host: machine.engine.host, policy: { manualCount: 2 } } });
  const create = async () =>
    outputSchemas.create.parse(await at.json(['backup', 'shop'])).backup.manifest;

  /** Runs the commands at once, and returns the lines of their output that have a word of swarms. */
  async function swarmLines(...commands: string[]): Promise<string[]> {
    const results = commands.map(async (command) => {
      const { out, err } = await at.run(command.split(' '));
      assert.doesNotMatch(err, /unknown (option|command)/, command);
      return `${out}\n${err}`
        .split('\n')
        .filter((line) => SWARM_WORDS.test(line.replace(STABLE, '')))
        .map((line) => `${command}: ${line}`);
    });
    return (await Promise.all(results)).flat();
  }

  before(async () => {
    machine = await ComposeMachine.make();
    await machine.write({ 'shop/site.conf': 'blue', 'shop/files/a.txt': 'a' });
    await machine.up('shop', SHOP);
  });
  beforeEach(async () => {
    at = new CliWorkspace(join(machine.site.folder, 'cli'));
    await rm(at.folder, { recursive: true, force: true });
  });
  after(() => machine.remove());

  it('is what init chooses for an engine without a swarm, which it offers once', async () => {
    await at.configure({});
    const init = (name: string) =>
      at.run(['init', name, '--no-encrypt'], {
        ...withoutLocalServers(at.folder),
        DOCKER_HOST: machine.engine.host,
      });
    const { code, err } = await init('shop');
    assert.equal(code, 0, err);
    assert.match(await readFile(at.config, 'utf8'), /"system": "docker"/);
    await configure('swarm');
    assert.match((await init('again')).err, /No new cluster was found/);
  });

  it('has no text about swarms, from the backup to the restore', async () => {
    await configure('docker');
    const found = await swarmLines('backup shop --mode consistent');
    const { id } = await create();
    found.push(
      ...(await swarmLines(
        ...['status', 'ls shop --live', 'status --deep', 'list', 'repair shop', 'manage sheet'],
        ...['show', 'show --contents', 'ls', 'verify'].map((command) => `${command} ${id}`),
        ...['backup shop --dry-run', 'manage folders shop'],
      )),
      ...(await swarmLines(`restore ${id} --to shop --dry-run`)),
    );
    await machine.lose();
    found.push(...(await swarmLines(`restore ${id} --to shop --yes`)));
    assert.deepEqual(found, []);
    assert.match((await machine.containers()).join(), /^shop-web-1 \w+ running$/);
  });

  it('keeps the backups of a cluster whose type was swarm, and the other way round', async () => {
    await configure('swarm');
    const earlier = await create();
    assert.match(earlier.file, /\.swarm\.tar$/);
    const lines = await swarmLines('status --deep', `show ${earlier.id} --contents`, 'repair shop');
    assert.deepEqual(
      lines.filter((line) => !/Cluster type +swarm/.test(line)),
      [],
    );

    await configure('docker');
    const [{ out: sheet }, plan] = await Promise.all([
      at.run(['manage', 'sheet']),
      at.run(['restore', earlier.id, '--to', 'shop', '--dry-run']),
    ]);
    assert.match(sheet, /Verdict when this page was printed: Restorable/);
    assert.ok(sheet.includes(String.raw`(\.docker\.tar|\.swarm\.tar)`), sheet);
    assert.equal(plan.code, 0, plan.err);
    const later = await create();
    assert.match(later.file, /\.docker\.tar$/);
    await create();
    await at.json(['prune', 'shop', '--yes']);
    const files = await at.backupFolderFiles();
    assert.deepEqual([files.includes(earlier.file), files.includes(later.file)], [false, true]);

    await configure('swarm');
    await machine.lose();
    await at.json(['restore', later.id, '--to', 'shop', '--yes', '--no-safety-backup']);
    assert.match((await machine.containers()).join(), /^shop-web-1 \w+ running$/);
  });

  it('does not call the backup of an empty engine restorable', async () => {
    await configure('docker');
    await machine.lose();
    await create();
    const { out, code } = await at.run(['status']);
    assert.match(out, /^At risk: .* contains nothing[^]*Next: Check .*"host"/);
    assert.doesNotMatch(out, /restorable/i);
    assert.equal(code, 4);
    await machine.engine.docker('volume', 'create', 'data');
    await create();
    assert.match((await at.run(['status'])).out, /^Restorable/);
  });

  it('says to change the type if the engine is in a swarm, and backs up the swarm', async () => {
    const { engine } = machine;
    await machine.initSwarm();
    try {
      await configure('docker');
      const { id, notes = [] } = await create();
      const step = /node1 is in a swarm[^]*Change "system" to "swarm"/;
      assert.match(notes.join(), step);
      assert.match((await at.run(['status', '--deep'])).out.replace(/\s+/g, ' '), step);
      assert.match((await at.run(['ls', id])).out, /^.*\bnode\b/m);
      await at.configure({});
      await at.run(['init', 'found', '--no-encrypt'], {
        ...withoutLocalServers(at.folder),
        DOCKER_HOST: engine.host,
      });
      assert.match(await readFile(at.config, 'utf8'), /"system": "swarm"/);
    } finally {
      await engine.docker('swarm', 'leave', '--force');
    }
  });
});
