#include "base/compiled_format.h"

// Debian's libfmt is compiled by gcc, and clang gives this function another symbol name than gcc
// does. Builds with clang therefore need one copy of their own.
#if defined(__clang__) && !defined(FMT_HEADER_ONLY) && FMT_VERSION < 100000
template void fmt::detail::vformat_to<char>(fmt::detail::buffer<char>&, fmt::string_view,
                                            fmt::format_args, fmt::detail::locale_ref);
#endif
