// Package pages reads lists that the API returns in pages.
package pages

import (
	"context"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"warder/cli/internal/failure"
)

// maxPages limits how many pages of a list are read, and pageSize is the largest number of items that a node puts on a page.
const maxPages, pageSize = 1000, 1000

type pagedResponse interface {
	proto.Message
	GetNextPageToken() string
}

// FetchAll requests all pages of a list and merges them into one response. It sets the request's fields page_size and page_token.
func FetchAll[Request proto.Message, Page pagedResponse](
	ctx context.Context, list func(context.Context, Request) (Page, error), request Request,
) (Page, error) {
	SetField(request, "page_size", uint32(pageSize))
	all, err := list(ctx, request)
	for pages := 0; err == nil && all.GetNextPageToken() != ""; pages++ {
		if pages == maxPages {
			return all, failure.New("read it page by page with the API", "the list has more than %d pages", maxPages)
		}
		SetField(request, "page_token", all.GetNextPageToken())
		SetField(all, "next_page_token", "")
		var page Page
		page, err = list(ctx, request)
		appendPage(all.ProtoReflect(), page.ProtoReflect())
	}
	return all, err
}

// appendPage moves the items of a page to the end of all, and its other fields into all. [proto.Merge] would copy each item.
func appendPage(all, page protoreflect.Message) {
	for field, value := range page.Range {
		if !field.IsList() {
			all.Set(field, value)
			continue
		}
		items := all.Mutable(field).List()
		for i := range value.List().Len() {
			items.Append(value.List().Get(i))
		}
	}
}

// SetField sets a field that requests of many types have.
func SetField(message proto.Message, name protoreflect.Name, value any) {
	reflected := message.ProtoReflect()
	reflected.Set(reflected.Descriptor().Fields().ByName(name), protoreflect.ValueOf(value))
}
