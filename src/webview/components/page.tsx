import './page.css';
import { type ComponentChild, render } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';

declare function acquireVsCodeApi(): {
  postMessage(message: unknown): void;
  getState(): Record<string, unknown> | undefined;
  setState(state: Record<string, unknown>): void;
};

const editor = acquireVsCodeApi();
const liveRegion = Object.assign(document.createElement('div'), {
  className: 'hidden',
  role: 'status',
  ariaLive: 'polite',
});

/** Sends a message to the extension. Each page narrows the type to its own requests. */
export const post = (request: { type: string }): void => editor.postMessage(request);

const isAddress = (message: object) => 'address' in message;

/** Renders a page and asks the extension for its data. */
export function startPage(page: ComponentChild): void {
  const main = document.createElement('main');
  document.body.append(liveRegion, main);
  render(page, main);
  // After a reload, VS Code gives the state to the extension, which then opens the page again.
  window.addEventListener('message', ({ data }: MessageEvent<object>) => {
    if (isAddress(data)) editor.setState({ ...editor.getState(), ...data });
  });
  post({ type: 'ready' });
}

/** Calls the listener for each message from the extension. */
export function useMessages(listener: (message: never) => void): void {
  useLayoutEffect(() => {
    const receive = ({ data }: MessageEvent<object>) => {
      if (!isAddress(data)) listener(data as never);
    };
    window.addEventListener('message', receive);
    return () => window.removeEventListener('message', receive);
  });
}

/** Like `useState`, but the value survives while the editor hides the page. */
export function useSavedState<T>(key: string, initial: T): [T, (value: T) => void] {
  const [value, setValue] = useState(() => (editor.getState()?.[key] as T | undefined) ?? initial);
  const save = (next: T): void => {
    editor.setState({ ...editor.getState(), [key]: next });
    setValue(next);
  };
  return [value, save];
}

/** Makes a screen reader read the text, unless it is the same as the last one. */
export function announceToScreenReader(text: string): void {
  if (liveRegion.textContent !== text) liveRegion.textContent = text;
}
