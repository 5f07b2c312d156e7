import type { ClusterConfig } from '../../core/config/parse';
import { listText } from '../../text/figures';
import type { Cli } from '../cli';
import { configOption } from '../configuration';
import { SETUP_COMMAND } from '../../core/schedule/scheduleRunner';

export const isScheduled = ({ policy }: ClusterConfig): boolean =>
  !!policy?.schedules?.length || policy?.rehearse !== undefined;

/**
 * Prints the command that starts the schedules of these clusters, if they have any.
 *
 * @param when begins the sentence, such as "To start it"
 */
export async function noteSchedules(
  cli: Cli,
  clusters: readonly ClusterConfig[],
  when: string,
): Promise<void> {
  const scheduled = clusters.filter(isScheduled);
  const [first] = scheduled;
  if (first === undefined) return;
  const config = await configOption(cli, first);
  const names = listText(scheduled.map(({ name }) => `"${name}"`));
  const how = `run this command. It asks for the secrets that are needed:\n  ${SETUP_COMMAND}${config}`;
  cli.out.note(`\nNothing runs the schedule of ${names} on this machine yet. ${when}, ${how}`);
}
