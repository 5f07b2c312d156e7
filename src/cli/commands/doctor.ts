import type { Command } from 'commander';
import type { ClusterConfig } from '../../core/config/parse';
import { counted } from '../../text/figures';
import { askClusters } from '../askClusters';
import { checkBackups } from '../checkBackups';
import type { Check } from '../check';
import type { Cli, WithCli } from '../cli';
import { cliErrors } from '../cliErrors';
import { invalid, vaultsOf } from '../configuration';
import { checkVault } from '../checkVault';
import { printable } from '../../text/escape';
import { wholeNumber } from './activities';
import { findDamage } from '../checkRestore';

interface Options {
  timeout: number;
}

const MARKS = { ok: 'ok  ', warning: 'WARN', bad: 'BAD ' } as const;

export function doctorCommand(program: Command, withCli: WithCli): void {
  program
    .command('doctor')
    .description(
      'check the configuration, vaults, connections, backups and copies, and suggest fixes',
    )
    .option('--timeout <seconds>', 'how long to wait for each cluster', wholeNumber, 10)
    .action(
      withCli<Options>(async (cli, _, { timeout }) => {
        const { clusters } = await cli.configuration();
        const asked = askClusters(cli, clusters, timeout);
        const checks = await ofConfiguration(cli);
        for (const cluster of clusters) checks.push(...(await findDamage(cli, cluster)));
        for (const vault of vaultsOf(await cli.configuration())) {
          checks.push(...(await checkVault(cli, vault.folder, vault.clusters)));
        }
        for (const [at, answer] of (await asked).entries()) {
          checks.push(...(await checkBackups(cli, clusters[at] as ClusterConfig, answer)));
        }
        cli.out.document({ checks });
        cli.out.text(checks.map(checkText).join(''));
        const bad = checks.filter(({ state }) => state === 'bad').length;
        if (bad > 0) {
          throw cliErrors.unwell({
            message: `${bad} of ${counted(checks.length, 'check')} found a problem.`,
          });
        }
      }),
    );
}

function checkText({ of, what, state, message, next }: Check): string {
  const about = of === what ? of : `${of}, ${what}`;
  const advice = next === undefined || next === '' ? '' : `      Next: ${printable(next)}\n`;
  return `${MARKS[state]}  ${printable(about)}: ${printable(message)}\n${advice}`;
}

async function ofConfiguration(cli: Cli): Promise<Check[]> {
  const { file, clusters, problems, hint } = await cli.configuration();
  const what = 'configuration' as const;
  const broken = problems.map((problem): Check => {
    const { message, next } = invalid(file, problem);
    return { of: problem.cluster ?? what, what, state: 'bad', message, next };
  });
  if (broken.length > 0) return broken;
  const message = `${file} has ${counted(clusters.length, 'cluster')}.`;
  return clusters.length > 0
    ? [{ of: what, what, state: 'ok', message }]
    : [{ of: what, what, state: 'warning', message, next: hint }];
}
