import { randomBytes } from 'node:crypto';
import * as vscode from 'vscode';
import { htmlText } from '../../text/escape';

/** A screen of src/webview, built to dist/webview. */
export type Screen = 'backup' | 'cluster' | 'history' | 'overview' | 'plan' | 'sheet';

function webviewFolder(extension: vscode.Uri): vscode.Uri {
  return vscode.Uri.joinPath(extension, 'dist', 'webview');
}

export function tabIcon(extension: vscode.Uri, screen: Screen) {
  const file = (theme: string) =>
    vscode.Uri.joinPath(webviewFolder(extension), `${screen}-${theme}.svg`);
  return { light: file('light'), dark: file('dark') };
}

/** Allows a page only to run its own script and to read its own folder. */
export function pageOptions(extension: vscode.Uri): vscode.WebviewOptions {
  return {
    enableScripts: true,
    enableForms: false,
    enableCommandUris: false,
    localResourceRoots: [webviewFolder(extension)],
  };
}

/** What a page shows. The page stores it, so that it can be opened again after a reload. */
export interface PageAddress {
  /** `policy` is the cluster's page at its form. */
  page: 'cluster' | 'policy' | 'recovery' | 'history' | 'plan';
  /** The key of its cluster. */
  cluster: string;
  /** The path of a history's object, or the key of a plan. */
  subject?: string | undefined;
}

/** The tabs that VS Code has restored, by their address, until their page is opened again. */
const restoredTabs = new Map<string, vscode.WebviewPanel>();
const addresses = new WeakMap<vscode.WebviewPanel, PageAddress>();

const addressKey = ({ page, cluster, subject }: PageAddress) =>
  JSON.stringify([page === 'policy' ? 'cluster' : page, cluster, subject]);

/** Lets `open` use a restored tab instead of a new one. The tab is closed if `open` does not open its page. */
export async function inRestoredTab(
  panel: vscode.WebviewPanel,
  address: PageAddress,
  open: () => Promise<unknown>,
): Promise<void> {
  const key = addressKey(address);
  restoredTabs.set(key, panel);
  const closing = panel.onDidDispose(() => restoredTabs.delete(key));
  try {
    await open();
  } finally {
    closing.dispose();
    if (restoredTabs.delete(key)) panel.dispose();
  }
}

/** Tells a page that it now shows something else. */
export function setPageAddress(panel: vscode.WebviewPanel, address: PageAddress): void {
  addresses.set(panel, address);
  void panel.webview.postMessage({ address });
}

/**
 * Opens a panel with a screen. Add the message listener immediately, because the page sends the first message.
 *
 * @param title for the tab, and for screen readers
 */
export function openPage(
  extension: vscode.Uri,
  screen: Screen,
  viewType: string,
  title: string,
  address?: PageAddress,
): vscode.WebviewPanel {
  const panel = (address && takeRestoredTab(address)) ?? createTab(extension, viewType, title);
  panel.title = title;
  panel.iconPath = tabIcon(extension, screen);
  // An update moves the extension's folder, which a restored tab has in its options.
  panel.webview.options = pageOptions(extension);
  panel.webview.html = pageHtml(panel.webview, extension, screen, title);
  if (address === undefined) return panel;
  addresses.set(panel, address);
  panel.webview.onDidReceiveMessage((request: { type?: unknown } | undefined) => {
    if (request?.type === 'ready') setPageAddress(panel, addresses.get(panel) ?? address);
  });
  return panel;
}

function takeRestoredTab(address: PageAddress): vscode.WebviewPanel | undefined {
  const panel = restoredTabs.get(addressKey(address));
  restoredTabs.delete(addressKey(address));
  return panel;
}

function createTab(extension: vscode.Uri, viewType: string, title: string): vscode.WebviewPanel {
  return vscode.window.createWebviewPanel(
    viewType,
    title,
    { viewColumn: vscode.ViewColumn.Active },
    { ...pageOptions(extension), enableFindWidget: true },
  );
}

/**
 * Returns the HTML that loads a screen. It contains no data, which is sent by message once the script is ready.
 *
 * @param title for screen readers
 */
export function pageHtml(
  webview: vscode.Webview,
  extension: vscode.Uri,
  screen: Screen,
  title: string,
): string {
  const nonce = randomBytes(18).toString('base64url');
  const file = (name: string) =>
    htmlText(webview.asWebviewUri(vscode.Uri.joinPath(webviewFolder(extension), name)).toString());
  const policy = [
    "default-src 'none'",
    `style-src ${webview.cspSource}`,
    `font-src ${webview.cspSource}`,
    `script-src 'nonce-${nonce}'`,
  ].join('; ');
  return `<!DOCTYPE html>
<html lang="${htmlText(vscode.env.language)}">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${htmlText(policy)}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${htmlText(title)}</title>
<link rel="stylesheet" href="${file('codicon.css')}">
<link rel="stylesheet" href="${file(`${screen}.css`)}">
</head>
<body>
<script nonce="${nonce}" src="${file(`${screen}.js`)}"></script>
</body>
</html>`;
}

/** A message from the `sheet` page: `ready`, `answer`, or the ID of an action. */
export interface SheetRequest {
  type: string;
  on?: string;
  value?: string | boolean;
}
