import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse, stringify } from 'yaml';
import { temporaryFolder } from '../../programs/folders';
import { run } from '../../programs/processes';
import { ensurePromtool } from '../../programs/tools/promtool';
import { CliWorkspace } from '../cli/support/cliWorkspace';

const START = 'cluster_backup_agent_start_timestamp_seconds';
const TURN = 'cluster_backup_agent_last_turn_timestamp_seconds';

interface Rules {
  groups: { rules: { alert: string; expr: string; annotations: { summary: string } }[] }[];
}

describe('The alert rules for Prometheus', function () {
  this.timeout(180_000);
  let promtool: string;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let rules: string;

  before(async () => {
    promtool = await ensurePromtool();
    folder = await temporaryFolder('alerts');
    const at = new CliWorkspace(folder.path);
    const policy = { schedules: [{ interval: '1h', count: 24 }] };
    await at.configure({
      prod: { system: 'consul', policy },
      test: { system: 'consul', policy },
      byHand: { system: 'consul' },
    });
    const printed = await at.run(['agent', 'alerts']);
    assert.equal(printed.code, 0, printed.err);
    rules = printed.out;
    await writeFile(join(folder.path, 'rules.yml'), rules);
  });
  after(() => folder.remove());

  /** Names of the alerts that Prometheus raises after half an hour of these series, with their clusters. */
  async function raisedBy(series: Readonly<Record<string, string>>): Promise<string[]> {
    const { groups } = parse(rules) as Rules;
    const raised: string[] = [];
    for (const name of new Set(groups.flatMap((g) => g.rules.map(({ alert }) => alert)))) {
      const test = {
        rule_files: ['rules.yml'],
        evaluation_interval: '1m',
        tests: [
          {
            interval: '1m',
            input_series: Object.entries(series).map(([key, values]) => ({ series: key, values })),
            // No alert is expected, so every alert that fires is reported.
            alert_rule_test: [{ eval_time: '30m', alertname: name, exp_alerts: [] }],
          },
        ],
      };
      await writeFile(join(folder.path, 'test.yml'), stringify(test));
      const said = await run(
        'sh',
        ['-c', '"$1" test rules test.yml 2>&1 || true', 'sh', promtool],
        {
          cwd: folder.path,
        },
      );
      if (said.includes('SUCCESS')) continue;
      const clusters = [...said.matchAll(/Labels:\{[^}]*cluster="(\w+)"/g)].map(([, c = '']) => c);
      raised.push([name, ...clusters].join(' '));
    }
    return raised.sort();
  }

  const WELL = {
    [START]: '0x40',
    [TURN]: '0+60x40',
    cluster_backup_agent_problem: '0x40',
    'cluster_backup_overdue{cluster="prod"}': '0x40',
    'cluster_backup_backups{cluster="prod"}': '7x40',
    'cluster_backup_backups{cluster="test"}': '7x40',
  };

  it('are accepted by promtool', async () => {
    const script = '"$1" check rules rules.yml 2>&1';
    const said = await run('sh', ['-c', script, 'sh', promtool], { cwd: folder.path });
    assert.match(said, /SUCCESS: 9 rules found/);
  });

  it('raise no alert while all is well', async () => {
    assert.deepEqual(await raisedBy(WELL), []);
  });

  it('raise one alert for a dead agent, and one for a stuck agent', async () => {
    assert.deepEqual(await raisedBy({}), ['BackupAgentGone']);
    assert.deepEqual(await raisedBy({ ...WELL, [TURN]: '0x40' }), ['BackupAgentStuck']);
  });

  it('raise alerts for a missing cluster, an overdue backup, a problem and missing copies', async () => {
    const { 'cluster_backup_backups{cluster="test"}': _, ...others } = WELL;
    assert.deepEqual(await raisedBy(others), ['BackupClusterGone test']);
    const late = { ...WELL, 'cluster_backup_overdue{cluster="prod"}': '1x40' };
    assert.deepEqual(await raisedBy(late), ['BackupOverdue prod']);
    const problem = { ...WELL, 'cluster_backup_problem{cluster="prod"}': '1x40' };
    assert.deepEqual(await raisedBy(problem), ['BackupAgentProblem prod']);
    const copies = 'cluster_backup_copy_problem{cluster="prod",location="s3://box"}';
    assert.deepEqual(await raisedBy({ ...WELL, [copies]: '1x40' }), ['BackupNotCopied prod']);
  });
});
