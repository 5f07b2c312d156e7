import assert from 'node:assert/strict';
import { parseSelector } from '../../../src/core/model/model';
import { restartCommand } from '../../../src/systems/nomad/objects/readers';
import { startNomad, type RunningNomad } from '../../programs/nomad/server';
import type { SiteBackup } from '../../support/clusterSite';
import { NomadSite } from './support/nomadSite';
import { purgeJob, setPassword } from './support/wholeCluster';

const LOGIN = 'variable/default/whole/login';

describe('Nomad: jobs and the variables that they read', function () {
  this.timeout(300_000);
  let nomad: RunningNomad;
  let site: NomadSite;
  let backup: SiteBackup;

  function addReader(ID: string, template: object, Type = 'system') {
    const EmbeddedTmpl = 'PASSWORD={{ with nomadVar "whole/login" }}{{ .password }}{{ end }}';
    const Templates = [{ EmbeddedTmpl, DestPath: 'secrets/env', Envvars: true, ...template }];
    const Tasks = [{ Name: 'main', Driver: 'exec', Config: { command: '/bin/true' }, Templates }];
    // A system job runs without a client.
    const Job = { ID, Type, TaskGroups: [{ Name: 'main', Tasks }] };
    return nomad.api('POST', '/v1/jobs', { Job });
  }

  async function followUps(...paths: string[]): Promise<string> {
    const only = paths.flatMap((path) => parseSelector(path) ?? []);
    const { items } = await site.plan(backup, { only });
    const lines = items.filter(({ code }) => code === 'core.afterRestore');
    return lines.map(({ title, detail }) => `${title}. ${detail}`).join('\n');
  }

  before(async () => {
    nomad = await startNomad({ version: 'newest' });
    site = await NomadSite.make(nomad);
    await setPassword(nomad, 'first');
    await addReader('keeps', { ChangeMode: 'noop' });
    await addReader('restarts', { ChangeMode: 'restart' });
    backup = await site.backUp();
    await setPassword(nomad, 'second');
  });
  after(() => Promise.all([nomad.stop(), site.remove()]));

  it('names the job that would keep a replaced value, with a command that Nomad accepts', async () => {
    const lines = await followUps(LOGIN);
    assert.match(lines, /^Restart job\/default\/keeps after/);
    const [, command = ''] = /"nomad ([^"]+)"/.exec(lines) ?? [];
    assert.match(command, / -reschedule /);
    await nomad.cli(command.split(' '));
  });

  it('names a job whose file is rendered only once', async () => {
    await addReader('once', { Envvars: false, ChangeMode: 'restart', Once: true });
    const lines = await followUps(LOGIN);
    const [, command = ''] = /"nomad ([^"]+ once)"/.exec(lines) ?? [];
    assert.match(command, / -reschedule /, lines);
    await nomad.cli(command.split(' '));
    await purgeJob(nomad, 'once');
  });

  it('does not advise to reschedule a sysbatch job, which Nomad refuses', async () => {
    await addReader('sweep', { ChangeMode: 'noop' }, 'sysbatch');
    // Without a client it does not run, so no plan names it.
    const restartAs = (type: string) =>
      nomad.cli(restartCommand('default', 'sweep', type).split(' ').slice(1));
    await assert.rejects(restartAs('service'), /not allowed to be rescheduled/);
    await restartAs('sysbatch');
    await purgeJob(nomad, 'sweep');
  });

  it('names the variable of a restored job that differs or is missing', async () => {
    const job = 'job/default/keeps';
    await purgeJob(nomad, 'keeps');
    assert.match(await followUps(job), /^Changed since the backup: \S+whole\/login\./);
    assert.equal(await followUps(job, LOGIN), '');
    await nomad.api('DELETE', '/v1/var/whole/login');
    assert.match(await followUps(job), /^Missing: \S+whole\/login\./);
  });
});
