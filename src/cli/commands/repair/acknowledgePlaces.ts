import type { ClusterConfig } from '../../../core/config/parse';
import type { Acknowledgement } from '../../../core/protection/acknowledge';
import { newestInventoried } from '../../../core/protection/lastGood';
import { canAcknowledge, type Protection } from '../../../core/protection/protection';
import { matchesWildcard } from '../../../core/protection/selection';
import { acknowledgeConsequence, protectionTable } from '../../../sheets/protection';
import { shellWord } from '../../../text/escape';
import { truncatedListText } from '../../../text/figures';
import type { Cli } from '../../cli';
import { cliErrors } from '../../cliErrors';
import { judgeCluster } from '../../lookup/clusterVerdict';
import { assertCanConfirm, confirmByTyping } from '../../terminal/prompt';
import { programCall } from '../../terminal/programCall';

/** `repair CLUSTER --acknowledge ID…`. @throws `cli.usage` if an ID has nothing to acknowledge */
export async function acknowledgePlaces(
  cli: Cli,
  config: ClusterConfig,
  patterns: readonly string[],
  {
    how,
    yes,
    cause: only,
  }: Pick<Acknowledgement, 'how'> & { yes: boolean | undefined; cause: string | undefined },
): Promise<void> {
  const { out } = cli;
  const { name, backupFolder } = config;
  const { list, verdict } = await judgeCluster(cli, config);
  const isOpen = (one: Protection) =>
    how === 'undo' ? one.isAcknowledged === true : canAcknowledge(one);
  const open = (verdict.protection ?? [])
    .filter(isOpen)
    .filter(({ cause }) => only === undefined || cause === only);
  const matching = (pattern: string) => {
    const exact = open.filter(({ id }) => id === pattern);
    return exact.length > 0 ? exact : open.filter(({ id }) => matchesWildcard(pattern, id));
  };
  const unknown = patterns.filter((pattern) => matching(pattern).length === 0);
  const backupId = newestInventoried(list.backups)?.id;
  if (unknown.length > 0 || backupId === undefined) {
    throw cliErrors.usage({
      message: `There is nothing to ${how === 'undo' ? 'take back' : 'acknowledge'} for ${truncatedListText(unknown)}.`,
      next: `To see the IDs and their next steps, run "${programCall()} status ${shellWord(name)}".`,
    });
  }
  const chosen = [...new Set(patterns.flatMap(matching))];
  out.sheet({ tables: [{ ...protectionTable(chosen), title: '' }] });
  const consequence = acknowledgeConsequence(chosen, how);
  if (how !== 'undo') {
    assertCanConfirm(cli, yes, 'Acknowledging');
    await confirmByTyping(cli, yes, `${consequence} Type the cluster's name to confirm: `, name);
  }
  const places = chosen.map(({ id, cause = '' }) => ({ id, cause }));
  const params = { backupFolder, cluster: name, backupId, places, how };
  await (await cli.operations()).acknowledgePlaces(params, cli.context);
  out.text(`\n${how === 'undo' ? 'Taken back' : 'Acknowledged'}. ${consequence}\n`);
  out.document({ cluster: name, acknowledged: [], places });
}
