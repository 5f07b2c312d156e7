import { isDeepStrictEqual } from 'node:util';
import * as vscode from 'vscode';
import { factsOfBackup } from '../../core/backups/backup';
import {
  backupFolderErrorOf,
  backupsInFolder,
  entryTitle,
} from '../../runtime/cluster/clusterEntry';
import type {
  NamedBackup,
  PolicyRequest,
  ShownPolicy,
} from '../../runtime/messages/policyMessages';
import {
  editedFields,
  type EditedPolicy,
  fieldOffset,
  readPolicy,
} from '../../core/config/editPolicy';
import { rehearsalsOff } from '../../core/config/rehearsalsOff';
import { defined } from '../../core/util/defined';
import { coreErrors } from '../../core/errors';
import { policyKey } from '../../core/policy/effectivePolicy';
import { applicableEntries } from '../../core/model/sheet';
import { warning } from '../../core/model/planLines';
import { planPolicy, type PolicyChange } from '../../core/policy/policyPlan';
import { isRunByAgent } from '../../core/schedule/scheduleRunner';
import { commands, settings } from '../../ids';
import { fileSettingsOf } from '../../sheets/policy';
import { expiringCopiesSummary, expiringCopiesTexts } from '../../sheets/prune';
import { counted } from '../../text/figures';
import { changeConfigText, readConfigText, configFileOf, configUri } from '../configText';
import { definitionUri } from '../documents/definitionUris';
import { listedOnPlatform, prunesOnPlatform } from '../store/pruning';
import type { Services } from '../services';
import { areSchedulesEnabled } from '../settings';
import type { ClusterEntry } from '../store/clusterStore';
import { FormSteps, type PlannedChange } from './formSteps';
import { turnOnRehearsals } from './turnOnRehearsals';
import { nextSetupStep } from '../ui/setupSteps';
import { noPruningReason } from '../../core/policy/prunedStorages';
import { retentionPolicyOf } from '../../core/config/retentionPolicy';
import { applyRetention } from './applyRetention';
import { planPlatformChange } from './platformChange';
import { copiesToPrune, pruneCopies } from './pruneCopies';
import { runCommand } from '../commands/runCommand';

const hasSchedule = ({ config }: ClusterEntry) => (config.policy?.schedules ?? []).length > 0;

/** Changes that follow each other within this time are read once. */
const DEBOUNCE_MS = 500;

const draftKey = ({ key }: ClusterEntry) => `policy.draft:${key}`;

/** Returns what is known before the policy is read, with the input that was not saved. */
export function initialPolicyState({ context }: Services, entry: ClusterEntry): ShownPolicy {
  const { retention, modes, hosted } = entry.definition.capabilities;
  return {
    cluster: entryTitle(entry),
    system: entry.definition.title,
    file: entry.config.file,
    key: policyKey(entry.config),
    modes: modes.map(({ id, title, hosted }) => ({ id, title, ...defined({ hosted }) })),
    ...(hosted && {
      platform: { settings: retention !== undefined, refusal: noPruningReason(entry.definition) },
    }),
    ...defined({ draft: context.workspaceState.get<string>(draftKey(entry)) }),
  };
}

/** Connects the form to a cluster's policy in the configuration file, and to its platform's own limits. */
export class PolicyForm extends FormSteps {
  #timer: NodeJS.Timeout | undefined;

  protected override async handleRequest(request: PolicyRequest): Promise<void> {
    const { entry, services } = this;
    await super.handleRequest(request);
    if (request.type === 'keep') {
      await services.context.workspaceState.update(draftKey(entry), request.draft || undefined);
    } else if (request.type === 'setting') {
      await vscode.commands.executeCommand('workbench.action.openSettings', settings.runSchedules);
    } else if (request.type === 'agent') {
      await vscode.commands.executeCommand(commands.setUpSchedules, { entry });
    } else if (request.type === 'next') {
      const [, command, argument] = this.#nextStep() ?? [];
      if (command !== undefined) await vscode.commands.executeCommand(command, argument);
    } else if (request.type === 'rehearse') {
      await turnOnRehearsals(services, entry);
    } else if (request.type === 'open') {
      const { name } = entry.config;
      const text = await readConfigText(this.services, configFileOf(this.entry));
      const line = text.slice(0, fieldOffset(text, name, request.on)).split('\n').length - 1;
      await vscode.window.showTextDocument(configUri(configFileOf(this.entry)), {
        selection: new vscode.Range(line, 0, line, 0),
        viewColumn: vscode.ViewColumn.Beside,
      });
    }
  }

  /** The file comes first, so that its policy can be edited while the platform does not respond. */
  protected override async read(): Promise<void> {
    const { store, machines, hosted } = this.services;
    await this.#readFile();
    if (this.shown.platform?.settings) {
      const cluster = await store.resolve(this.entry, 'storedOrPrompt');
      const { signal } = this.abort;
      this.page.update({
        settings: await machines.of(this.entry).call('retention', { cluster }, { signal }),
      });
    }
    if (this.#deletesOnPlatform) void hosted.refresh(this.entry);
  }

  get #deletesOnPlatform(): boolean {
    return noPruningReason(this.entry.definition) === undefined;
  }

  async #readFile(): Promise<void> {
    // A notification's button may have an entry from before the configuration was reloaded.
    this.#updateEntry();
    const { config, judged, observed } = this.entry;
    const byAgent = isRunByAgent(judged, observed?.runners, new Date());
    const written = readPolicy(
      await readConfigText(this.services, configFileOf(this.entry)),
      config.name,
    );
    const [own, inherited] = [written.own, written.inherited].map(
      (one) => one && editedFields(one),
    );
    const backups = this.#listedBackups();
    const [run] = this.services.runs.of(this.entry);
    const last = run && { started: run.started, state: run.state };
    // "Saved" is no longer true if the change was undone in the file.
    if (!isDeepStrictEqual(own, this.shown.own)) this.page.clear('saved');
    this.page.clear('own', 'inherited', 'backups', 'nextStep', 'rehearsalsOff');
    this.page.clear('runTimes', 'lastScheduled');
    this.page.update({
      at: new Date().toISOString(),
      ...defined({ own, inherited, backups }),
      ...defined({ runTimes: observed?.runTimes, lastScheduled: observed?.lastScheduled }),
      ...defined({ nextStep: this.#nextStep()?.[0], rehearsalsOff: rehearsalsOff(config)?.every }),
      fileSettings: fileSettingsOf(config, written),
      runs: {
        here: areSchedulesEnabled(this.entry),
        ...(byAgent && { byAgent }),
        ...defined({ last, server: this.entry.server }),
      },
      // Backups that stay on a platform are not copied.
      copies: prunesOnPlatform(this.entry) ? [] : (config.policy?.copies ?? []),
    });
  }

  protected override async plan(edited: EditedPolicy, kindId: string): Promise<PlannedChange> {
    if (kindId === 'cluster') return this.#planFileChange(edited);
    const kind = this.shown.settings?.kinds.find(({ id }) => id === kindId);
    if (!kind) throw coreErrors.planChanged({ message: `The platform no longer has "${kindId}".` });
    const change = { kind, policy: retentionPolicyOf(edited) };
    return planPlatformChange(this.services, this.entry, change, this.abort.signal, (settings) =>
      this.page.update({ settings }),
    );
  }

  async #planFileChange(edited: EditedPolicy): Promise<PlannedChange> {
    if (this.#deletesOnPlatform) await this.services.hosted.refresh(this.entry);
    await this.#readFile();
    const text = await readConfigText(this.services, configFileOf(this.entry));
    const { config, definition: system } = this.entry;
    return this.#planForShownBackups({ text, cluster: config.name, edited, system });
  }

  #planForShownBackups(change: PolicyChange): PlannedChange {
    const { text, cluster } = change;
    const { backups, runTimes } = this.shown;
    const { items, goes, after, policy } = planPolicy(change, backups, new Date(), runTimes);
    const copies = copiesToPrune(this.entry, policy, goes);
    const title = `Policy of ${cluster}`;
    const message = `Save the policy of ${cluster}?`;
    const detail = applicableEntries([
      `${counted(goes.length, 'backup')} will be permanently deleted now, as listed on the page.`,
      expiringCopiesSummary(copies),
    ]).join('\n');
    return {
      items: [
        ...items,
        ...expiringCopiesTexts(copies).map((line) =>
          warning('policy.copiesGo', line, undefined, { destructive: true }),
        ),
      ],
      diff: {
        title,
        before: configUri(configFileOf(this.entry)),
        after: definitionUri(`${title} (after)`, { of: 'config', text: after }),
      },
      question: goes.length > 0 ? { message, detail, buttons: ['Save and Delete'] } : undefined,
      // The text stays the reviewed one, so that saving still notices a change of the file.
      planAgain: () => {
        this.#updateEntry();
        const listed = this.#listedBackups();
        if (listed === undefined) return undefined;
        this.page.update({ backups: listed, at: new Date().toISOString() });
        return this.#planForShownBackups(change);
      },
      save: async () => {
        await changeConfigText(this.services, configFileOf(this.entry), (current) => {
          if (current === text) return after;
          throw coreErrors.planChanged({
            message: `${this.entry.config.file} has changed since you reviewed the change.`,
          });
        });
        this.#updateEntry();
        // A failure gets its own notification, because the policy is saved.
        if (goes.length > 0)
          await runCommand(this.services, commands.pruneCluster, async () => {
            await applyRetention(this.services, this.entry, new Set(goes));
            await pruneCopies(this.services, this.entry, copies);
          });
        await this.#readFile();
      },
    };
  }

  /** The form itself is the step to a schedule. */
  #nextStep() {
    return hasSchedule(this.entry) ? nextSetupStep(this.entry) : undefined;
  }

  #updateEntry(): void {
    const { key } = this.entry;
    this.entry = this.services.store.entries.find((entry) => entry.key === key) ?? this.entry;
  }

  /** Reloads after another window, the agent or the user changed the file or the backup folder. */
  readAgainSoon(): void {
    this.#updateEntry();
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      const isInSight = this.shown.values === undefined || this.shown.saved !== undefined;
      if (!isInSight || this.page.isClosed) return;
      this.updateReview();
      if (!this.isIdle) return;
      void this.#readFile().catch((error: unknown) => this.page.showError(error));
    }, DEBOUNCE_MS);
  }

  /** Returns the backups that a policy could delete, or undefined if some can't be listed. */
  #listedBackups(): NamedBackup[] | undefined {
    const onPlatform = this.#deletesOnPlatform
      ? listedOnPlatform(this.services.hosted.of(this.entry))
      : [];
    if (onPlatform === undefined || backupFolderErrorOf(this.entry) !== undefined) return undefined;
    return [
      ...backupsInFolder(this.entry).map((backup) => ({
        ...factsOfBackup(backup),
        ...defined({ label: backup.files[0].manifest.label }),
      })),
      ...onPlatform
        .filter(({ foreign }) => !foreign)
        .map((backup) => ({
          ...factsOfBackup(backup),
          label: backup.onPlatform.group ?? backup.onPlatform.name,
        })),
    ];
  }
}
