// Writes the replies of the search commands, with the shapes that RediSearch gives them in RESP2
// and RESP3.
//
// Threads   None; pure functions.
#pragma once

#include "search/requests/parts.h"
#include "search/requests/request.h"

namespace banyan::search {

void write_hits(resp::ReplyWriter& reply, const Request& request, Found found);
// Writes the first `count` rows of an aggregation, and removes them.
void write_rows(resp::ReplyWriter& reply, const std::vector<Column>& columns, Found& found,
                std::size_t count);
void write_info(resp::ReplyWriter& reply, const Catalog::Named& index, const Figures& figures);
void write_names(resp::ReplyWriter& reply, const Catalog& catalog);
Result<> write_aliases(resp::ReplyWriter& reply, const Catalog& catalog, Bytes index);

// Libraries expect one text from queries, and another from FT.INFO and FT.DROPINDEX.
std::unexpected<Error> no_such_index(Bytes command, Bytes name);

}  // namespace banyan::search
