// Writes docs/reference/search.md from the tables of the parsers of the search commands.
#pragma once

#include <string>

std::string render_search_reference();
