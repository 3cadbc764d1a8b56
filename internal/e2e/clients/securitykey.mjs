// Plays a person with a security key in headless Chromium. Each line of stdin is the URL of a page, and optionally "wrong-pin".
// For each line, stdout gets one line with the page's heading and the messages that the person saw.
import { createInterface } from "node:readline";
import { chromium } from "playwright-core";

const browser = await chromium.launch({ executablePath: process.argv[2], args: ["--disable-gpu"] });
const page = await browser.newPage();
page.setDefaultTimeout(120_000);
page.on("pageerror", (error) => { throw error; });
page.on("console", (message) => {
  if (message.text().includes("Content Security Policy")) throw new Error(message.text());
});

const devtools = await page.context().newCDPSession(page);
await devtools.send("WebAuthn.enable");
const { authenticatorId } = await devtools.send("WebAuthn.addVirtualAuthenticator", {
  options: { protocol: "ctap2", transport: "usb", hasResidentKey: true, hasUserVerification: true, isUserVerified: true },
});

// The person uses only the keyboard.
async function useKey(isUserVerified) {
  await devtools.send("WebAuthn.setUserVerified", { authenticatorId, isUserVerified });
  await page.waitForSelector("button:focus");
  await page.keyboard.press("Enter");
  const status = await page.waitForSelector("[role=status]:is(.done, .failed)");
  return status.evaluate((element) => element.textContent);
}

for await (const line of createInterface({ input: process.stdin })) {
  const [url, mistake] = line.split(" ");
  await page.goto(url);
  const messages = mistake ? [await useKey(false)] : [];
  messages.push(await useKey(true));
  console.log([await page.$eval("h1", (element) => element.textContent), ...messages].join(" | "));
}
await browser.close();
