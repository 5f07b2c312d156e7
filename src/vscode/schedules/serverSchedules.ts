import { ulid } from 'ulid';
import { secretNeeds, webhookNeeds } from '../../core/config/secretNeeds';
import { commands } from '../../ids';
import type { ServerMachine } from '../machines/serverMachine';
import type { Services } from '../services';
import { notify } from '../ui/messages/notify';
import { withProgress } from '../ui/progress';
import { progressAsText } from '../ui/progressText';
import { warnUnlessPassed } from './warnUnlessPassed';

/** Lets a server's systemd or cron run its policies. That begins with what is due, and goes on without this window. */
export async function startServerSchedules(
  { store, ui }: Services,
  machine: ServerMachine,
): Promise<void> {
  const { server, secrets } = machine;
  for (const { config, definition } of store.entriesOn(machine)) {
    const needs = config.policy
      ? [...secretNeeds(config, definition), ...webhookNeeds(config)]
      : [];
    for (const need of needs) if ('secret' in need.reference) await secrets.storedOrPrompt(need);
  }
  const starting = withProgress(`Schedules on ${server}`, ({ signal, report }) =>
    machine.call(
      'startSchedules',
      {},
      { signal, workId: ulid(), progress: progressAsText(report) },
    ),
  );
  const { scheduler, test } = await store.refreshAfter(machine, starting);
  if (!warnUnlessPassed(ui, server, test)) return;
  notify(
    ui.info,
    `${server} now runs the schedules with ${scheduler}, and they have passed their test.`,
    ['Show Overview', commands.showOverview],
    ['Save Recovery Sheet (Emergency Steps)…', commands.saveRecoverySheet],
  );
}
