import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { RunningEngine } from '../../../programs/docker/engine';
import { temporaryFolder } from '../../../programs/folders';
import { linesOf, printedBlock } from '../../../support/printedCommands';
import { CliWorkspace } from '../../cli/support/cliWorkspace';
import { runPrinted } from '../../cli/support/docsCommands';
import { sharedSwarm } from '../support/sharedSwarm';
import { wipeEngine } from '../support/swarmFixture';

describe('Docker Swarm: a file of "docker service inspect" @repeatable', function () {
  this.timeout(300_000);
  let engine: RunningEngine;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let at: CliWorkspace;
  let saved: string;
  const docker = (line: string) => engine.docker(...line.split(' '));
  const writeTo = (name: string, content: string | Buffer) =>
    writeFile(join(at.folder, name), content);
  const services = async () => (await docker('service ls --format {{.Name}}')).trim().split('\n');
  const [save = '', restore = ''] = linesOf(
    printedBlock('docs/swarm.md', 'Restore from docker service inspect'),
  );

  async function run(line: string, expected = 0): Promise<string> {
    const { code, out, err } = await at.run(line.split(' '));
    assert.equal(code, expected, out + err);
    return (out + err).replace(/\s+/g, ' ');
  }

  before(async () => {
    engine = await sharedSwarm('node1');
    await engine.importBusybox('shell:1');
    folder = await temporaryFolder('service-list');
    at = new CliWorkspace(folder.path);
    await at.configure({ prod: { system: 'swarm', host: engine.host } });
    await writeTo('value', 'saved');
    await docker('network create --driver overlay back');
    await docker(`config create site ${join(at.folder, 'value')}`);
    const create = 'service create --detach --no-resolve-image --replicas 0';
    await docker(`${create} --name web --network back --config site --env MODE=saved shell:1`);
    await docker(`${create} --name mail --network host shell:1`);
    await runPrinted(at, [`docker() { ${engine.cli} -H ${engine.host} "$@"; }`, save]);
    saved = await readFile(join(at.folder, 'services.json'), 'utf8');
  });
  after(async () => {
    await wipeEngine(engine);
    await folder.remove();
  });

  it('is shown with what it lacks, and equals its swarm', async () => {
    const shown = await run('show ./services.json');
    assert.match(shown, /mail.*web.*no volumes/);
    assert.doesNotMatch(shown, /checksum matches|Covered/);
    assert.match(await run('cat ./services.json service/web'), /MODE=saved/);
    assert.match(await run('restore ./services.json --to prod --dry-run'), /Nothing to do/i);
  });

  it('is read as PowerShell, a loop or --format saves it', async () => {
    const single = await Promise.all(
      ['web', 'mail'].map((name) => docker(`service inspect ${name}`)),
    );
    for (const content of [
      Buffer.from(`\ufeff${saved.replaceAll('\n', '\r\n')}`, 'utf16le'),
      `\ufeff${saved}`,
      JSON.stringify(
        (JSON.parse(saved) as object[]).map((service) =>
          Object.fromEntries(Object.entries(service).reverse()),
        ),
      ),
      single.join('') + saved,
      await engine.docker('service', 'inspect', '--format', '{{json .}}', 'web', 'mail'),
    ]) {
      await writeTo('other.txt', content);
      assert.match(await run('ls ./other.txt service'), /service\/mail .* service\/web /);
    }
  });

  it('is refused if it was saved with --pretty, with the advice to leave that out', async () => {
    await writeTo('pretty.txt', await docker('service inspect --pretty web mail'));
    assert.match(await run('restore ./pretty.txt --to prod --yes', 3), /without --pretty/);
  });

  it('is refused in a code page, which would change its values', async () => {
    await writeTo('ansi.json', Buffer.from(saved.replace('MODE=saved', 'MODE=Grüße'), 'latin1'));
    assert.match(await run('restore ./ansi.json --to prod --yes', 3), /neither UTF-8 nor UTF-16/);
  });

  it('is refused if it is cut off', async () => {
    await writeTo('cut.json', saved.slice(0, -200));
    assert.match(await run('restore ./cut.json --to prod --yes', 3), /cut off/);
  });

  it('brings a removed service back on its network, and keeps a changed one', async () => {
    await docker('service rm web');
    await docker('service update --detach --env-add NEWER=1 mail');
    await runPrinted(at, [restore]);
    assert.deepEqual(await services(), ['mail', 'web']);
    assert.match(await docker('service inspect mail'), /NEWER=1/);
    const networkId = (await docker('network inspect -f {{.Id}} back')).trim();
    assert.match(await docker('service inspect web'), new RegExp(`MODE=saved[^]*${networkId}`));
  });

  it('says how to use a network that has another ID now', async () => {
    const lostId = (await docker('network inspect -f {{.Id}} back')).trim();
    await docker('service rm web');
    await docker('network rm back');
    await docker('network create --driver overlay front');
    const blocked = await run('restore ./services.json --to prod --only service/web --dry-run', 3);
    assert.match(blocked, new RegExp(`${lostId}.*replace the ID in the file with its name`));
    await writeTo('services.json', saved.replaceAll(lostId, 'front'));
    await runPrinted(at, [restore]);
    assert.deepEqual(await services(), ['mail', 'web']);
  });

  it('has its config named if that differs from a backup and is not restored', async () => {
    await run('backup prod');
    await docker('service rm web');
    await docker('config rm site');
    await writeTo('value', 'newer');
    await docker(`config create site ${join(at.folder, 'value')}`);
    const plan = 'restore prod --only service/web --dry-run';
    assert.match(await run(plan), /Changed since the backup: config\/site.* service\/web/);
    assert.doesNotMatch(
      await run(`${plan} --only config/site --conflict replace`),
      /Changed since/,
    );
  });
});
