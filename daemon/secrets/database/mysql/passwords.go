package mysql

import (
	"context"
	"crypto/rand"
	"crypto/sha1" //nolint:gosec // MariaDB's default plugin; the passwords are random
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"

	"warder/daemon/secrets/database/engine"
)

// Password implements [engine.Admin].
func (c *Conn) Password() string { return c.password }

// LockPassword implements [engine.Admin].
func (c *Conn) LockPassword(ctx context.Context) error { return c.TakeOver(ctx, "password") }

// SetPassword implements [engine.Admin]. It reports only a plugin's refusal, because a killed statement may have taken effect.
func (c *Conn) SetPassword(ctx context.Context, password string) (refused bool, err error) {
	if err := c.setOnlyPassword(ctx, quote(c.server.Admin)+"@"+quote(c.adminHost), password); err != nil {
		err = c.explainRefusedHash(ctx, err)
		return errors.Is(err, errRefusesHashes), err
	}
	c.password = password
	return false, Engine{}.TryLogin(ctx, c.server, c.network, c.server.Admin, password)
}

// setOnlyPassword also ends a second password, which MySQL would keep.
// If account begins with IF EXISTS, MariaDB reports no refusal of the password either.
func (c *Conn) setOnlyPassword(ctx context.Context, account, password string) error {
	err := c.execute(ctx, "ALTER USER "+account+c.identifiedBy(password))
	if err != nil || c.isMariaDB {
		return err
	}
	return c.alter(ctx, account, "DISCARD OLD PASSWORD")
}

var errRefusesHashes = errors.New("refuses hashed passwords, and Warder sends no others; set strict_password_validation=OFF")

// checkPlugins returns [errRefusesHashes] if MariaDB validates passwords, and so must see them in plain text.
func (c *Conn) checkPlugins(ctx context.Context) error {
	if !c.isMariaDB {
		return nil
	}
	plugins, err := c.column(ctx, `SELECT plugin_name FROM information_schema.plugins
		WHERE plugin_type = 'PASSWORD VALIDATION' AND plugin_status = 'ACTIVE' AND @@strict_password_validation`)
	if len(plugins) > 0 {
		return fmt.Errorf("the plugin %s %w", engine.Some(plugins), errRefusesHashes)
	}
	return err
}

// explainRefusedHash replaces the error of a statement with a hash, because the server's own names no plugin.
func (c *Conn) explainRefusedHash(ctx context.Context, err error) error {
	if !hasCode(err, codeNoUser, codePreventedByOption) {
		return err
	}
	if cause := c.checkPlugins(ctx); errors.Is(cause, errRefusesHashes) {
		return cause
	}
	return err
}

// identifiedBy returns the clause that sets a password by its hash.
func (c *Conn) identifiedBy(password string) string {
	if c.isMariaDB {
		inner := sha1.Sum([]byte(password))                                     //nolint:gosec // see the import
		return fmt.Sprintf(" IDENTIFIED BY PASSWORD '*%X'", sha1.Sum(inner[:])) //nolint:gosec // see the import
	}
	salt := rand.Text()[:20]
	return " IDENTIFIED WITH caching_sha2_password AS '$A$005$" + salt + shaCrypt(password, salt) + "'"
}

// shaCrypt is Unix's SHA-256 crypt with 5,000 rounds. Unlike crypt(3), MySQL does not cut the salt to 16 bytes.
func shaCrypt(password, salt string) (encoded string) {
	hash := func(text string) string { return fmt.Sprintf("%s", sha256.Sum256([]byte(text))) }
	stretch := func(digest string, length int) string { return strings.Repeat(digest, length/sha256.Size+1)[:length] }
	alternate := hash(password + salt + password)
	input := password + salt + stretch(alternate, len(password))
	for bits := len(password); bits > 0; bits /= 2 {
		input += []string{password, alternate}[bits%2]
	}
	digest := hash(input)
	password = stretch(hash(strings.Repeat(password, len(password))), len(password))
	salt = stretch(hash(strings.Repeat(salt, 16+int(digest[0]))), len(salt))
	for round := range 5000 {
		ends := []string{digest, password}
		middle := strings.Repeat(salt, min(round%3, 1)) + strings.Repeat(password, min(round%7, 1))
		digest = hash(ends[round%2] + middle + ends[1-round%2])
	}
	const alphabet = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
	var pending, bits int
	order := []int{20, 10, 0, 11, 1, 21, 2, 22, 12, 23, 13, 3, 14, 4, 24, 5, 25, 15, 26, 16, 6, 17, 7, 27, 8, 28, 18, 29, 19, 9, 30, 31}
	for _, at := range order {
		pending |= int(digest[at]) << bits
		for bits += 8; bits >= 6; bits -= 6 {
			encoded += string(alphabet[pending%64])
			pending /= 64
		}
	}
	return encoded + string(alphabet[pending])
}
