// Writes the replies of the search commands, with the shapes that RediSearch gives them in RESP2
// and RESP3.
//
// Threads   None; pure functions.
#pragma once

#include "search/requests/parts.h"
#include "search/requests/request.h"

namespace banyan::search {

// Writes the whole reply to a request that has no cursor.
void write_answer(resp::ReplyWriter& reply, const Request& request, Found found);
// The same for FT.TAGVALS, FT.SPELLCHECK and FT.EXPLAIN only.
void write_listing(resp::ReplyWriter& reply, const Request& request, Found found);
// Writes the first `count` rows of an aggregation, and removes them.
void write_rows(resp::ReplyWriter& reply, const std::vector<Column>& columns, Found& found,
                std::size_t count);
void write_info(resp::ReplyWriter& reply, const Catalog::Named& index, const Figures& figures);

// The commands for which the first function returns true need only the catalog.
bool lists_catalog(Bytes command);
Result<> write_from_catalog(resp::ReplyWriter& reply, const Catalog& catalog,
                            std::span<const Bytes> words);

// Libraries expect one text from queries, and another from FT.INFO and FT.DROPINDEX.
std::unexpected<Error> no_such_index(Bytes command, Bytes name);

}  // namespace banyan::search
