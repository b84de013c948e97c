const service = 'files.v1.Documents';
const input = /** @type {HTMLInputElement} */ (document.querySelector('input'));
const progress = /** @type {HTMLProgressElement} */ (document.querySelector('progress'));
const status = /** @type {HTMLOutputElement} */ (document.querySelector('output'));
const link = /** @type {HTMLAnchorElement} */ (document.querySelector('a'));

input.onchange = async () => {
  const file = input.files?.[0];
  if (!file) return;
  const id = crypto.randomUUID();
  input.disabled = link.hidden = true;
  progress.value = 0;
  try {
    status.value = 'Uploading.';
    await upload(id, file);
    status.value = 'Converting.';
    await convert(id);
    status.value = 'Done.';
    link.href = `${service}/Download?id=${id}`;
    link.hidden = false;
  } catch (error) {
    status.value = String(error);
  }
  input.disabled = false;
};

/** @type {(id: string, file: File) => Promise<void>} */
const upload = async (id, file) => {
  const query = new URLSearchParams({ id, name: file.name });
  const headers = { 'Content-Type': 'application/octet-stream' };
  const response = await fetch(`${service}/Upload?${query}`, { method: 'POST', headers, body: file });
  if (!response.ok) throw new Error(`The upload failed with status ${response.status}.`);
};

/** @type {(id: string) => Promise<unknown>} */
const convert = id => new Promise((resolve, reject) => {
  const events = new EventSource(`${service}/Convert?id=${id}`);
  events.onmessage = event => { progress.value = JSON.parse(event.data); };
  events.addEventListener('end', () => resolve(events.close()));

  // After a broken connection, the browser continues by itself. After a failed call, it gives up.
  events.onerror = () => events.readyState === EventSource.CLOSED && reject(new Error('The conversion failed.'));
});
