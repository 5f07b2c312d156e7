import assert from 'node:assert/strict';
import { rename } from 'node:fs/promises';
import { join } from 'node:path';
import type { UnfinishedRestore } from '../../../src/core/model/restoreRecord';
import { followExample } from '../../support/examples';
import { linesOf, printedBlock } from '../../support/printedCommands';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { onTerminal } from '../cli/support/onTerminal';
import { outputSchemas } from '../cli/support/outputSchemas';
import { startInterruptedProject, type InterruptedProject } from './support/interruptedProject';

describe('The printed ways out of an unfinished restore', () => {
  let project: InterruptedProject;
  /** Needs --config, and --passphrase-env for the file that another machine has made. */
  let at: CliWorkspace;
  let file: string;
  const run = (...args: string[]) => at.run([...args, '--config', at.config]);

  async function interrupt(signal: NodeJS.Signals, ...more: string[]) {
    await project.write('live');
    const halfway = project.halfway();
    const options = '--to shop --conflict replace --yes --passphrase-env WORDS'.split(' ');
    const { child, result } = at.start([
      'restore',
      file,
      ...options,
      '--config',
      at.config,
      ...more,
    ]);
    const proceed = await Promise.race([halfway, result]);
    assert.ok(typeof proceed === 'function', JSON.stringify(proceed));
    child.kill(signal);
    proceed();
    return result;
  }

  async function runPrinted(text: string, flag: string, on = at) {
    assert.match((await project.machine.containers()).join(), /shop-db-1 \w+ exited/);
    const line = new RegExp(`"(cluster-backup repair shop ${flag}[^"]*)"`).exec(text)?.[1];
    assert.ok(line, text);
    const shown = await onTerminal(on, line, [[/Type the cluster's name/, 'shop']]);
    assert.equal(shown.code, 0, shown.text);
    return shown.text;
  }

  before(async () => {
    project = await startInterruptedProject();
    const { folder } = project.machine.site;
    const env = { WORDS: 'seven green herons cross the bay' };
    const first = new CliWorkspace(join(folder, 'first'), env);
    await first.configure({
      shop: { ...project.cluster, encryption: { passphrase: { env: 'WORDS' } } },
    });
    file = outputSchemas.create.parse(await first.json(['backup', 'shop'])).backup.path;
    at = new CliWorkspace(join(folder, 'new machine'), { ...env, CLUSTER_BACKUP_CONFIG: '' });
    await at.configure({ shop: project.cluster });
  });
  after(() => project.remove());

  it('go back after Ctrl-C', async () => {
    const { code, err } = await interrupt('SIGINT');
    assert.equal(code, 130, err);
    assert.match(err, /Half restored: .*Kept stopped: .*shop-db-1/);
    assert.match((await run('status')).out, /RESTORE UNFINISHED/);
    assert.match((await run('status', '--deep')).out, /repair shop --go-back --config/);
    for (const command of ['status', 'repair'])
      assert.match((await run(command)).out, /is unfinished.*\n.*repair shop --go-back --config/);
    await followExample(
      'docs/restore.md',
      'cluster-backup repair shop',
      async (command) => (await run(...command.split(' ').slice(1))).out,
    );

    for (const inManual of linesOf(printedBlock('docs/restore.md', 'Finish or go back')))
      assert.ok(err.includes(`"${inManual} --config `), `${inManual} is not what the tests run.`);
    await runPrinted(err, '--go-back');
    assert.deepEqual(await project.states(), ['live']);
  });

  it('finish after a kill, on another machine', async () => {
    await interrupt('SIGKILL');
    // Cleans up, so that only the manifests on this machine remember the restore.
    assert.match((await run('repair', 'shop', '--clean-up')).out, /is unfinished/);
    const other = new CliWorkspace(join(at.folder, 'other'), at.env);
    await other.configure({ shop: project.cluster });
    const args = [
      'repair',
      'shop',
      '--clean-up',
      '--config',
      other.config,
      '--passphrase-env',
      'WORDS',
    ];
    const { code, out } = await other.run(args);
    assert.equal(code, 0);

    await runPrinted(out, '--finish', other);
    assert.deepEqual(await project.states(), ['backup']);
    const isNeeded = async () => (await run('list', '--json')).out.includes('neededBy');
    assert.equal(await isNeeded(), true);
    await run('repair', 'shop', '--clean-up');
    assert.equal(await isNeeded(), false);
  });

  it('keep the files if the backup is gone', async () => {
    const { out } = await interrupt('SIGINT', '--json', '--no-safety-backup');
    const { unfinished } = JSON.parse(out) as { unfinished: UnfinishedRestore[] };
    assert.deepEqual(
      unfinished.map(({ back }) => back),
      [[]],
    );
    await rename(file, `${file}.gone`);
    const { err } = await run('repair', 'shop', '--finish', '--yes');
    assert.match(err, /needs a backup that is not available/);

    assert.match(await runPrinted(err, '--keep'), /mix of two states/);
    assert.deepEqual((await project.states()).sort(), ['backup', 'live']);
  });
});
