import { coreErrors, isClusterBackupError } from '../../../core/errors';
import type { PlanLine, ListedQuestion } from '../../../core/model/plan';
import { info, blocker, warning } from '../../../core/model/planLines';
import type { RunContext } from '../../../core/ports';
import { isAtLeast } from '../../../core/util/versions';
import type { NodeEngine } from '../../docker/cluster/engines';
import { productName } from '../archive/layout';
import type { UcpConnections } from '../api/connections';
import { IF_INSTALLED } from '../capabilities';
import { ucpErrors } from '../errors';
import { isAbsent, isInstalled, mergeInstallations, readInstallation } from '../installed';
import { runUcpCommand } from '../container/runCommand';
import type { RestoreFacts } from './restoreFacts';
import { chooseRestoreImage } from './chooseImage';
import { resolveUcpVersion } from '../versions';

type Facts = RestoreFacts;

/** Describes the effects of uninstalling, for the restore plan and the recovery. */
export const UNINSTALL_EFFECTS =
  'Uninstalling deletes users, teams, grants, settings, certificates and all of Kubernetes, on every node. ' +
  'Swarm services and other workloads are kept.';

/** Returns the version of the image that uninstalls: the installed version, or else the one to be restored. */
export function uninstallVersion(facts: Facts): string | undefined {
  return facts.installed.version ?? chooseRestoreImage(facts).image?.version;
}

/** Whether the user chose to uninstall UCP first. */
export function isUninstallChosen(facts: Facts): boolean {
  const { installed, swarm, answers } = facts;
  const version = uninstallVersion(facts);
  const canUninstall = version !== undefined && swarm.state === 'manager' && !isAbsent(installed);
  const answer = answers['uninstall'];
  return canUninstall && (answer === IF_INSTALLED ? isInstalled(installed) : answer === version);
}

/** Whether the files of a custom network plug-in are kept (`--unmanaged-cni`). */
export function keepsNetworkPlugin({ answers }: Pick<Facts, 'answers'>): boolean {
  return answers['networkPlugin'] === 'own';
}

/** Uninstalling empties /etc/cni by default (docs.mirantis.com/mke/3.5/cli-ref/mke-cli-uninstall.html). */
function networkPluginQuestion(version: string, { answers }: Facts): ListedQuestion[] {
  if (!isAtLeast(version, '3.5')) return [];
  return [
    {
      answer: 'networkPlugin',
      title: 'Network plug-in of Kubernetes, with files in /etc/cni on each node',
      value: answers['networkPlugin'] ?? 'vendor',
      options: [
        { value: 'vendor', label: 'Installed by MKE, as by default: delete its files' },
        { value: 'own', label: 'Your own (--unmanaged-cni): keep its files' },
      ],
    },
  ];
}

/** Returns the plan line about the existing installation. */
export function installedLine(facts: Facts): PlanLine {
  const { installed, images, repositoryOf, uninstallLimit, swarm } = facts;
  if (isAbsent(installed)) {
    return info('ucp.notInstalled', 'UCP is not installed');
  }
  const version = uninstallVersion(facts);
  const name = `${productName(installed.version ?? version)}${installed.version === undefined ? '' : ` ${installed.version}`}`;
  const title = `Uninstall ${name} first`;
  const action = 'Add Uninstalling to the Plan';
  // `uninstall-ucp` works on managers only.
  const canUninstall = version !== undefined && swarm.state === 'manager';
  const questions: ListedQuestion[] = canUninstall
    ? [{ answer: 'uninstall', title, options: [{ value: version, label: title }], action }]
    : [];
  if (canUninstall && isUninstallChosen(facts)) {
    // The command line refuses an answer without a question. A page shows the usual answer as a step instead.
    const answered = facts.answers['uninstall'] === IF_INSTALLED ? [] : questions;
    const reference = `${repositoryOf(version) ?? 'docker/ucp'}:${version}`;
    if (!images.some((image) => image.reference === reference)) {
      return blocker(
        'ucp.imageMissing',
        `The image ${reference}, needed to uninstall, is not on the engine`,
        `On that machine: docker pull ${reference}`,
        { questions: answered },
      );
    }
    return warning(
      'ucp.uninstall',
      `${name} is uninstalled before the restore`,
      `${UNINSTALL_EFFECTS} If uninstalling takes over ${uninstallLimit} seconds, it stops with a partly uninstalled cluster, and you have to restore again.`,
      {
        destructive: true,
        step: { verb: 'Uninstall', subject: name },
        questions: [...answered, ...networkPluginQuestion(version, facts)],
      },
    );
  }
  if (!isInstalled(installed)) {
    return warning(
      'ucp.remains',
      `Volumes of an earlier ${name} still exist: ${installed.volumes.join(', ')}`,
      'UCP may refuse to overwrite them.',
      { questions },
    );
  }
  return blocker(
    'ucp.installed',
    installed.version === undefined
      ? 'Parts of UCP are still installed'
      : `${name} is still installed`,
    canUninstall
      ? `A restore needs a swarm without UCP. ${UNINSTALL_EFFECTS}`
      : swarm.state === 'manager'
        ? 'A restore needs a swarm without UCP, but the version needed to uninstall it is not known yet.'
        : 'A restore needs an engine without UCP, which can be uninstalled only from a manager. Remove its containers by hand.',
    { questions },
  );
}

/** UCP prints this after its own timeout of about two minutes (Mirantis/launchpad, uninstall_mke.go). */
const TOOK_TOO_LONG = /uninstalling (ucp|mke) took too long/i;

interface Uninstallation {
  target: NodeEngine;
  /** The reachable engines of the swarm. They are checked for leftovers afterwards. */
  members: readonly NodeEngine[];
  /** The version of the image that uninstalls. */
  version: string;
  /** UCP's instance ID, which is the swarm's ID. */
  instance: string;
  /** Keeps the files of a custom network plug-in. */
  keepsNetworkPlugin?: boolean;
}

export function uninstallArguments(instance: string, keepsNetworkPlugin = false): string[] {
  return ['--jsonlog', '--id', instance, ...(keepsNetworkPlugin ? ['--unmanaged-cni'] : [])];
}

/**
 * Removes UCP from the whole swarm with `uninstall-ucp`. The user must have confirmed this.
 *
 * @throws `ucp.uninstallTimeout` after `timeouts.uninstall` or UCP's own timeout; `ucp.uninstallFailed`;
 *   `core.cancelled`, which says that parts may remain; `ucp.imageMissing`, `ucp.busy`, `docker.*`
 */
export async function uninstallUcp(
  ucp: UcpConnections,
  { target, members, version, instance, keepsNetworkPlugin }: Uninstallation,
  context: RunContext,
): Promise<void> {
  const { image, timeouts } = ucp.connection;
  const name = `${productName(version)} ${version}`;
  const limit = AbortSignal.timeout(timeouts.uninstall * 1000);
  const signal = AbortSignal.any([context.signal, limit]);
  context.log.info(`Uninstalling ${name} from the swarm of ${target.node}.`);
  context.progress({ phase: `Uninstalling ${name}` });
  try {
    const { stdout, done } = await runUcpCommand(
      ucp,
      target,
      {
        version: resolveUcpVersion(version, image),
        command: 'uninstall-ucp',
        args: uninstallArguments(instance, keepsNetworkPlugin),
        // docs.mirantis.com/mke/3.8/cli-ref/mke-cli-uninstall.html
        ...(isAtLeast(version, '3.3') && { binds: ['/var/log:/var/log'] }),
        secrets: [],
        purpose: `uninstall ${name}`,
        // Longer than `timeouts.uninstall`, so that the latter applies first.
        silence: timeouts.uninstall + 60,
        errorFor: (reason) =>
          TOOK_TOO_LONG.test(reason) ? uninstallTimeoutError(name) : undefined,
      },
      { ...context, signal },
    );
    stdout.resume();
    const { log } = await done;
    if (log.some(({ message }) => TOOK_TOO_LONG.test(message))) throw uninstallTimeoutError(name);
  } catch (error) {
    if (context.signal.aborted) throw uninstallCancelledError(name, error);
    if (limit.aborted) {
      throw ucpErrors.uninstallTimeout({
        message: `${name} was not uninstalled within ${timeouts.uninstall} seconds; parts of it may still be installed.`,
        cause: error,
      });
    }
    if (isClusterBackupError(error) && error.code === 'ucp.failed') {
      throw ucpErrors.uninstallFailed({ message: error.message, cause: error });
    }
    throw error;
  }
  const remaining = mergeInstallations(
    await Promise.all(members.map(({ engine }) => readInstallation(engine, context))),
  );
  if (isInstalled(remaining)) {
    throw ucpErrors.uninstallFailed({
      message: `${name} was uninstalled, but these containers still exist: ${remaining.containers.join(', ')}.`,
      next: 'Nothing has been restored yet. Remove these containers by hand, then restore again.',
    });
  }
  context.log.info(`${name} is uninstalled.`);
}

function uninstallTimeoutError(name: string) {
  return ucpErrors.uninstallTimeout({
    message: `${name} reports that uninstalling it took too long; parts of it may still be installed.`,
  });
}

function uninstallCancelledError(name: string, cause: unknown) {
  return coreErrors.cancelled({
    message: `Cancelled while ${name} was uninstalled: parts of it may still be installed, and nothing has been restored.`,
    next: 'On a manager, remove the service ucp-uninstall-agent if docker service ls shows it. Then restore again: the new plan shows what is installed now, and can uninstall it first.',
    cause,
  });
}
