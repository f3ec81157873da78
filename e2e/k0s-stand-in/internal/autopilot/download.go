package autopilot

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
)

// download writes the release to an executable file, and leaves no file if it fails. It tries once.
func download(ctx context.Context, r release, path string) error {
	body, err := get(ctx, http.DefaultClient, r.URL)
	if err != nil {
		return err
	}
	defer body.Close()
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	hash := sha256.New()
	_, err = io.Copy(io.MultiWriter(file, hash), body)
	err = errors.Join(err, file.Chmod(0o755), file.Close())
	if sum := hex.EncodeToString(hash.Sum(nil)); err == nil && r.Sha256 != "" && !strings.EqualFold(sum, r.Sha256) {
		err = fmt.Errorf("the file has the sha256 %s instead of %s", sum, r.Sha256)
	}
	if err != nil {
		_ = os.Remove(path)
	}
	return err
}

// get returns the body of an answer with the status 200.
func get(ctx context.Context, client *http.Client, url string) (io.ReadCloser, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	resp, err := client.Do(req)
	if err != nil {
		return nil, err
	}
	if resp.StatusCode != http.StatusOK {
		resp.Body.Close()
		return nil, fmt.Errorf("%s answers %s", url, resp.Status)
	}
	return resp.Body, nil
}
