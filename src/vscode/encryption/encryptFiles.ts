import type { LeftFile } from '../../core/operations/encrypt/encryptionTypes';
import * as journey from '../../flows/encryption/encryptFiles';
import { withServer } from '../../runtime/cluster/clusterEntry';
import {
  copyLocationsText,
  leftFileText,
  notFinishedText,
  replacementsText,
  withSecretAdvice,
} from '../../sheets/encryption';
import { askDecryption } from '../secrets/decryption';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { runOperation } from '../commands/runOperation';
import { unlessDismissed } from '../ui/dismissal';
import { editorDialog } from '../ui/editorDialog';
import { fitDialog } from '../ui/messages/dialog';
import { notify } from '../ui/messages/notify';
import { commands } from '../../ids';
import { counted } from '../../text/figures';

/** A dialog can't be scrolled. The log has all files. */
const MAX_NAMED_FILES = 5;

interface EncryptOptions {
  /** The user has just entered the passphrase. */
  knownPassphrase: boolean;
  /** Shown in the confirmation. */
  warnings?: readonly string[];
}

/**
 * Shows which files of a cluster lack its configured encryption, and replaces them after a confirmation.
 *
 * @returns false if there is no such file, so that nothing was shown
 */
export async function encryptFiles(
  services: Services,
  entry: ClusterEntry,
  { knownPassphrase, warnings = [] }: EncryptOptions,
): Promise<boolean> {
  const { config, definition } = entry;
  const { name } = config;
  // The cluster is not contacted, so its token is not needed.
  const withoutTokens = { ...definition, secretFields: [] };
  const cluster = await services.store.resolve(
    { ...entry, definition: withoutTokens },
    'storedOrPrompt',
  );
  const testing = `Testing the encryption of the backups of ${name}`;
  const encrypting = `Encrypting backups of ${name}`;
  // It is not the dialog of a server, which would say that a previous passphrase is stored there.
  const dialog = editorDialog(services.ui, withServer(`Encrypt Backups of ${name}`, entry));
  const unshown = [...warnings];
  const caller: journey.EncryptingCaller = {
    dialog,
    machine: services.machines.of(entry),
    plan: (params) => runOperation(services, entry, testing, 'planEncryption', params),
    apply: (params) => runOperation(services, entry, encrypting, 'applyEncryption', params),
    confirm: (proposal) =>
      confirm(services, name, {
        ...proposal,
        warnings: [...proposal.warnings, ...unshown.splice(0)],
      }),
    // Without the key, only the files that need it are left out.
    askPrivateKey: (file) =>
      unlessDismissed(askDecryption(services, entry, file, 'openpgp', false)),
  };
  const outcome = await dialog.skippable(() =>
    journey.encryptFiles(caller, config, cluster, { knownPassphrase }),
  );
  if (outcome !== undefined && outcome.verb === undefined && outcome.left.length === 0)
    return false;
  if (unshown.length > 0) dialog.note(unshown.join(' '), 'warning');
  if (outcome !== undefined) showOutcome(services, entry, outcome);
  return true;
}

async function confirm(
  services: Services,
  name: string,
  { plan, verb, neededSecret, warnings }: journey.Proposal,
): Promise<void> {
  await services.ui.decide({
    ...fitDialog(
      `Also ${verb.toLowerCase()} ${replacementsText(plan, 'existing backup')} of ${name}?`,
      [
        'Each old file is deleted when its new file is complete.',
        neededSecret,
        remarkOf(plan.left, warnings.length),
      ],
      [
        ...leftTexts(services, plan.left),
        ...warnings,
        plan.copies.length > 0 && `The copies are at ${copyLocationsText(plan.copies)}.`,
        'The old IDs keep working.',
      ],
    ),
    buttons: [verb === 'Encrypt' ? 'Encrypt Existing Backups' : 'Re-encrypt Backups'],
    leave: 'Not Now',
  });
}

function remarkOf(left: readonly LeftFile[], warnings: number): string | undefined {
  if (left.length > 0) return 'Some files stay as they are: see Details.';
  return warnings > 0 ? `See Details for ${counted(warnings, 'warning')}.` : undefined;
}

function showOutcome(services: Services, entry: ClusterEntry, outcome: journey.Outcome): void {
  const { ui } = services;
  const { name } = entry.config;
  const { verb, left } = outcome;
  const done = verb && `${verb}ed ${replacementsText(outcome)} of ${name}.`;
  if (done !== undefined && left.length === 0) {
    notify(ui.info, done, ['Show Overview', commands.showOverview, { entry }]);
    return;
  }
  const notices = leftTexts(services, left).map((title) => ({ tone: 'warning', title }) as const);
  const again = ['Encrypt Backups…', commands.encryptBackups, { entry }] as const;
  notify(ui.warn, { text: notFinishedText(name, left), more: done, notices }, again);
}

/** Logs all files that are left, and returns the texts of the first. */
function leftTexts({ log }: Services, left: readonly LeftFile[]): string[] {
  const secretAdvice = 'To enter its secret, run "Encrypt Backups…" again.';
  const advice = { needsPassphrase: secretAdvice, needsKey: secretAdvice };
  const texts = withSecretAdvice(left, advice).map(leftFileText);
  for (const text of texts) log.warn(text);
  const more = texts.length - MAX_NAMED_FILES;
  return more > 0 ? [...texts.slice(0, MAX_NAMED_FILES), `The log names ${more} more.`] : texts;
}
