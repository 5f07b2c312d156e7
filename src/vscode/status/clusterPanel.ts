import * as vscode from 'vscode';
import { commands } from '../../ids';
import { entryTitle } from '../../runtime/cluster/clusterEntry';
import { clusterRequestSchema, type ShownPolicy } from '../../runtime/messages/policyMessages';
import { isChanging } from '../../sheets/policy';
import { acknowledgePlaces } from '../clusters/acknowledgePlaces';
import { chooseCluster, type ClusterArgument } from '../commands/choose';
import { runCommand } from '../commands/runCommand';
import { ClusterPanels } from '../pages/clusterPanels';
import { StatefulPage } from '../pages/statefulPage';
import { initialPolicyState, PolicyForm } from '../policy/policyForm';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { clusterPage, removedClusterPage, type PageButton } from './clusterPage';

const panels = new ClusterPanels((...parts) => new ClusterPanel(...parts));

/** *Show Cluster Page*: a cluster's problems, its settings, and what is protected. */
export async function showClusterPage(services: Services, argument?: ClusterArgument) {
  const entry = await chooseCluster(services, argument, 'Select a cluster');
  await panels.of(services, entry).show();
}

/** *Edit Policy (Schedule, Retention, How Long to Keep)…*: opens the cluster's page at its form. */
export async function editPolicy(services: Services, argument?: ClusterArgument): Promise<void> {
  const entry = await chooseCluster(services, argument, 'Select a cluster to edit its policy');
  await showPolicyForm(services, entry);
}

/** Resolves when the policy has been read, or could not be. */
export async function showPolicyForm(services: Services, entry: ClusterEntry) {
  const panel = panels.of(services, entry);
  await panel.edit();
  return panel;
}

/** Replaces the open page of a cluster with that of its new name. */
export async function followRename(services: Services, old: ClusterEntry, renamed: ClusterEntry) {
  const panel = panels.find(old);
  if (panel === undefined) return;
  await panels.of(services, renamed).show();
  panel.close();
}

/** The page of a cluster. It shows the values of the settings, or the form for the policy. */
export class ClusterPanel {
  readonly #page: StatefulPage<ShownPolicy>;
  readonly #form: PolicyForm;

  constructor(
    private readonly services: Services,
    private entry: ClusterEntry,
    onClose: () => void,
  ) {
    const name = entryTitle(entry);
    const follow = (changed: ClusterEntry | undefined) => {
      if (changed !== undefined && changed.key !== entry.key) return;
      this.#refreshValues();
      this.#form.readAgainSoon();
    };
    const changes = vscode.Disposable.from(
      services.policyStatus.onDidChange(follow),
      services.store.onDidChange(follow),
      services.hosted.onDidChange(follow),
    );
    this.#page = new StatefulPage<ShownPolicy>(services, {
      screen: 'cluster',
      title: `Cluster: ${name}`,
      logPrefix: `Page of ${name}`,
      address: { page: 'cluster', cluster: entry.key },
      shown: initialPolicyState(services, entry),
      transientKeys: ['overtaken', 'saved'],
      receive: (request) => void this.receive(request),
      onClose: () => {
        changes.dispose();
        this.#form.dispose();
        onClose();
      },
    });
    this.#form = new PolicyForm(services, entry, this.#page, () => this.#showValues());
  }

  get shown(): ShownPolicy {
    return this.#page.shown;
  }

  async show(): Promise<void> {
    this.#page.reveal();
    await this.#leaveForm();
  }

  close(): void {
    this.#page.close();
  }

  async edit(): Promise<void> {
    this.#page.reveal();
    await this.#openForm();
  }

  /** Resolves when the page's request has been handled. */
  async receive(message: unknown): Promise<void> {
    const request = clusterRequestSchema.safeParse(message).data;
    if (request?.type === 'ready') this.#refreshValues();
    if (request === undefined || request.type === 'ready') await this.#form.receive(message);
    else if (request.type === 'edit') await this.#openForm();
    else if (request.type === 'leave') await this.#leaveForm();
    else if (request.type === 'acknowledge') await this.#acknowledge([request.on]);
    else await this.#press(this.#content().buttons.get(request.on));
  }

  async #openForm(): Promise<void> {
    this.#page.clear('values');
    this.#page.setAddress({ page: 'policy', cluster: this.entry.key });
    await this.#form.open();
  }

  /** Unsaved input is kept. */
  async #leaveForm(): Promise<void> {
    if (isChanging(this.shown)) return;
    this.#page.clear('saved');
    this.#showValues();
    await this.#form.closeReview();
  }

  #showValues(): void {
    this.#page.setAddress({ page: 'cluster', cluster: this.entry.key });
    this.#page.update({ values: this.#content().sheet });
    // While the tree is hidden, the last check may be old.
    void this.services.store.refreshHealth(this.entry);
  }

  #refreshValues(): void {
    if (this.shown.values !== undefined) this.#page.update({ values: this.#content().sheet });
  }

  #content() {
    const { store, policyStatus, hosted } = this.services;
    const entry = store.entries.find(({ key }) => key === this.entry.key);
    if (entry === undefined) return removedClusterPage(this.entry);
    this.entry = entry;
    const { id: mainGroup, schedule } = hosted.of(entry).mainGroup ?? {};
    const isAutomated = schedule !== undefined;
    return clusterPage(
      { entry, state: policyStatus.of(entry), isAutomated, mainGroup },
      new Date(),
    );
  }

  /** @param button undefined if the page was out of date */
  async #press(button: PageButton | undefined): Promise<void> {
    if (button === undefined) return;
    if ('places' in button) await this.#acknowledge(button.places);
    // The command would reveal the page, which takes the focus away for a moment.
    else if (button.command === commands.editPolicy) await this.#openForm();
    else await vscode.commands.executeCommand(button.command, button.argument);
  }

  async #acknowledge(places: string[]): Promise<void> {
    const { services, entry } = this;
    await runCommand(services, commands.showProtection, () =>
      acknowledgePlaces(services, entry, places),
    );
  }
}
