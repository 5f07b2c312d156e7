import type { Command } from 'commander';
import type { WithCli } from '../../cli';
import { utcTimeText } from '../../../text/terminal';
import { parsePositiveInteger } from '../../options/optionValues';

interface Options {
  limit: number;
}

export function activitiesCommand(program: Command, withCli: WithCli): void {
  program
    .command('activities')
    .description('list current and past activities, including those of the editor, newest first')
    .option('--limit <n>', 'maximum number of activities to show', parsePositiveInteger, 20)
    .action(
      withCli<Options>(async (cli, _args, { limit }) => {
        const activities = await (await cli.services.activities()).list(limit);
        cli.out.document({ activities });
        if (activities.length === 0) cli.out.note('No activities.');
        const titles = ['Started', 'Kind', 'Cluster', 'State', 'By', 'Subject', 'Error'];
        const columns = titles.map((title) => ({ title }));
        const rows = activities.map(({ started, kind, cluster, state, by, subject, error }) => ({
          cells: [utcTimeText(started), kind, cluster, state, by, subject ?? '', error?.code ?? ''],
        }));
        const noun = ['activity', 'activities'] as const;
        cli.out.sheet({ tables: [{ id: 'activities', title: '', noun, columns, rows }] });
      }),
    );
}
