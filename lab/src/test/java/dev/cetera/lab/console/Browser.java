package dev.cetera.lab.console;

import com.sun.security.auth.module.UnixSystem;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.testkit.Await;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import java.util.logging.Level;
import java.util.stream.Stream;
import org.openqa.selenium.By;
import org.openqa.selenium.Dimension;
import org.openqa.selenium.Keys;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;
import org.openqa.selenium.interactions.Actions;
import org.openqa.selenium.logging.LogEntry;
import org.openqa.selenium.logging.LogType;
import org.openqa.selenium.remote.RemoteWebDriver;

/// The headless Chromium of the PATH. Every step waits until the page allows it; one that does not succeed leaves a
/// screenshot. Confined to the test's thread.
final class Browser implements AutoCloseable {
    /// Each poll costs the browser processor time that the page needs.
    private static final Duration POLL_PAUSE = Duration.ofMillis(40);

    private final Path directory;
    private final ChromeDriverService service;
    private final RemoteWebDriver driver;

    /// What activates a button.
    enum Device {
        POINTER,
        KEYBOARD
    }

    Browser(Path directory) throws IOException {
        this.directory = directory;
        var options = new ChromeOptions().setBinary(findOnPath("chromium"));
        options.addArguments(
                "--headless",
                "--disable-gpu",
                "--disable-quic",
                "--no-first-run",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-sync",
                "--disable-dev-shm-usage",
                "--host-resolver-rules=MAP *.example 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
                "--no-proxy-server",
                "--window-size=1400,1200",
                "--user-data-dir=" + directory.resolve("chromium"));
        if (new UnixSystem().getUid() == 0) {
            options.addArguments("--no-sandbox");
        }
        options.setExperimentalOption("prefs", Map.of("download.default_directory", directory.toString()));
        options.setCapability(ChromeOptions.LOGGING_PREFS, Map.of(LogType.BROWSER, Level.SEVERE.getName()));
        service = new ChromeDriverService.Builder()
                .usingDriverExecutable(findOnPath("chromedriver"))
                .withTimeout(Cluster.WAIT_TIMEOUT)
                .build();
        service.start();
        try {
            driver = new RemoteWebDriver(service.getUrl(), options, false);
        } catch (RuntimeException e) {
            service.stop();
            throw e;
        }
    }

    private static File findOnPath(String program) {
        return Stream.of(String.valueOf(System.getenv("PATH")).split(File.pathSeparator, -1))
                .map(folder -> new File(folder, program))
                .filter(File::canExecute)
                .findFirst()
                .orElseThrow(() -> new IllegalStateException(program + " is missing; bin/test --release installs it"));
    }

    void open(String url) {
        driver.get(url);
    }

    /// Goes to a place in the open console, as a bookmark does.
    void navigateTo(String route) {
        open(url().replaceFirst("#.*", "") + "#/" + route);
    }

    String url() {
        return String.valueOf(driver.getCurrentUrl());
    }

    void reload() {
        driver.navigate().refresh();
    }

    void back() {
        driver.navigate().back();
    }

    /// Clicks the button or link with this text: that of the open dialog, if there is one.
    void click(String text) {
        clickAt("(//dialog | //body[not(.//dialog)])//*[self::button or self::a][not(@disabled)][normalize-space()='"
                + text + "' or span='" + text + "']");
    }

    /// Clicks the button that ends a dialog, and waits until that has closed.
    void confirm(String text) {
        click(text);
        awaitCount("dialog", 0);
    }

    void clickAt(String xpath) {
        await("click " + xpath, () -> {
            driver.findElement(By.xpath(xpath)).click();
            return true;
        });
    }

    /// Clicks one button, and another as soon as that appears, unless it is disabled. Both clicks have the same
    /// time and position, however slow the machine is.
    void clickTwice(Device device, String firstXpath, String secondXpath) {
        await(
                firstXpath + " is enabled",
                () -> driver.findElement(By.xpath(firstXpath)).isEnabled());
        driver.executeScript("""
                const [detail, ...xpaths] = arguments;
                const find = i => document.evaluate(xpaths[i], document).iterateNext();
                const clicks = xpaths.map(() => new MouseEvent("click", {bubbles: true, cancelable: true, detail}));
                return new Promise(resolve => {
                  new MutationObserver((_, observer) => {
                    if (!find(1)) return;
                    observer.disconnect();
                    if (!find(1).disabled) find(1).dispatchEvent(clicks[1]);
                    resolve();
                  }).observe(document, {subtree: true, childList: true, characterData: true});
                  find(0).dispatchEvent(clicks[0]);
                });
                """, device == Device.POINTER ? 1 : 0, firstXpath, secondXpath);
    }

    /// Replaces the content of a field.
    void type(String selector, CharSequence... keys) {
        await("type into " + selector, () -> {
            var field = driver.findElement(By.cssSelector(selector));
            field.sendKeys(Keys.chord(Keys.CONTROL, "a"));
            field.sendKeys(keys);
            return true;
        });
    }

    /// Selects a file in the page's file field.
    void chooseFile(Path file) {
        await("choose " + file, () -> {
            driver.findElement(By.cssSelector("[type=file]")).sendKeys(file.toString());
            return true;
        });
    }

    /// Waits for a download, and moves it to `target`.
    Path download(String name, Path target) throws IOException {
        var file = directory.resolve(name);
        await(name + " is downloaded", () -> Files.exists(file) && Files.size(file) > 0);
        return Files.move(file, target);
    }

    void resize(int width, int height) {
        driver.manage().window().setSize(new Dimension(width, height));
        await(
                "the page is " + width + " px wide",
                () -> Long.valueOf(width).equals(driver.executeScript("return innerWidth")));
    }

    /// Waits until elements match, and each is at least `minWidth` wide and needs no horizontal scrolling.
    void awaitFits(String selector, int minWidth) {
        await(selector + " fits", () -> Boolean.TRUE.equals(driver.executeScript("""
                const all = [...document.querySelectorAll(arguments[0])];
                return all.length > 0 && all.every(e => {
                  const box = e.getBoundingClientRect();
                  return box.width >= arguments[1] && box.left >= 0 && box.right <= innerWidth
                    && e.scrollWidth <= e.clientWidth + 1;
                });
                """, selector, minWidth)));
    }

    /// Waits until elements match, and none is clipped by the window or by an ancestor that scrolls horizontally.
    void awaitUnclipped(String selector) {
        await(selector + " is not clipped", () -> Boolean.TRUE.equals(driver.executeScript("""
                const all = [...document.querySelectorAll(arguments[0])];
                return all.length > 0 && all.every(e => {
                  const right = e.getBoundingClientRect().right;
                  for (let parent = e.parentElement; parent; parent = parent.parentElement) {
                    if (right > parent.getBoundingClientRect().right + 1) return false;
                  }
                  return true;
                });
                """, selector)));
    }

    /// Saves a picture of the window in the directory of the system property `console.screenshots`, if that is set.
    void screenshot(String name) throws IOException {
        var target = System.getProperty("console.screenshots");
        if (target != null) {
            var file = Files.createDirectories(Path.of(target)).resolve(name + ".png");
            Files.write(file, driver.getScreenshotAs(OutputType.BYTES));
        }
    }

    /// Presses keys in whatever has the focus.
    void press(CharSequence... keys) {
        new Actions(driver).sendKeys(keys).perform();
    }

    /// Returns the text of all matching elements, with each run of white space as one space.
    String text(String selector) {
        return String.valueOf(driver.executeScript(
                "return [...document.querySelectorAll(arguments[0])].map(e => e.innerText).join(' ').replace(/\\s+/g, ' ')",
                selector));
    }

    /// Runs a script in the page, and returns its result once that is no longer a pending promise.
    String evaluate(String script, Object... arguments) {
        return String.valueOf(driver.executeScript(script, arguments));
    }

    void awaitText(String selector, String... parts) {
        await(selector + " shows " + List.of(parts), () -> Stream.of(parts).allMatch(text(selector)::contains));
    }

    void awaitCount(String selector, int count) {
        await(count + " of " + selector, () -> findAll(selector).size() == count);
    }

    List<WebElement> findAll(String selector) {
        return driver.findElements(By.cssSelector(selector));
    }

    void scrollTo(String selector) {
        driver.executeScript("document.querySelector(arguments[0])?.scrollIntoView()", selector);
    }

    /// Returns the script errors and policy violations since the last call. Failed requests are not among them.
    List<String> errors() {
        return driver.manage().logs().get(LogType.BROWSER).getAll().stream()
                .map(LogEntry::getMessage)
                .filter(message -> !message.matches("\\S+/api/\\S+ - Failed to load resource.*"))
                .toList();
    }

    void await(String description, Callable<Boolean> condition) {
        try {
            Await.await(description, Cluster.WAIT_TIMEOUT, () -> {
                boolean isSatisfied = false;
                try {
                    isSatisfied = condition.call();
                    return isSatisfied;
                } finally {
                    LockSupport.parkNanos(isSatisfied ? 0 : POLL_PAUSE.toNanos());
                }
            });
        } catch (AssertionError e) {
            try {
                Files.write(directory.resolve("failure.png"), driver.getScreenshotAs(OutputType.BYTES));
            } catch (IOException screenshotError) {
                e.addSuppressed(screenshotError);
            }
            var page = text("body");
            throw new AssertionError(
                    e.getMessage() + "\npage: " + page.substring(0, Math.min(page.length(), 3000)) + "\n" + errors(),
                    e);
        }
    }

    @Override
    public void close() {
        try {
            driver.quit();
        } finally {
            service.stop();
        }
    }
}
