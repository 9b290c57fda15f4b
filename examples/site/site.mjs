// An edge site without a store. Its boxes share the devices, and an operator changes the settings on any of them,
// with `changeSettings` or, where the service calls `serveAdmin`, with:
//
//   bellwether saved settings --set '{"devices": ["hall", "roof"], "everyMs": 5000}'
import timers from 'node:timers/promises';

const DEFAULTS = { devices: [], everyMs: 10_000 };

/**
 * Runs on every box, until its node closes.
 *
 * @param poll Uploads a device's readings after a checkpoint, and returns the next checkpoint.
 */
export async function runSite(node, poll) {
  let settings = DEFAULTS;

  async function pollDevice(device, { signal, save, saved }) {
    let checkpoint = JSON.parse((await saved()) ?? 'null');
    while (!signal.aborted) {
      checkpoint = await poll(device, checkpoint, { signal });
      await save(JSON.stringify(checkpoint));
      await timers.setTimeout(settings.everyMs, null, { signal });
    }
  }
  void node.distribute('devices', () => settings.devices, pollDevice);

  // A box that was off gets the present settings once it reaches a quorum, and none before.
  for await (const text of node.watchSaved('settings')) {
    try {
      settings = { ...DEFAULTS, ...JSON.parse(text ?? '{}') };
    } catch (error) {
      console.error(`the new settings are not JSON, so the former ones stay: ${error.message}`);
    }
  }
}

export const changeSettings = (node, settings) =>
  node.withLock('settings', ({ save }) => save(JSON.stringify(settings)));
