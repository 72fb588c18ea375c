import { queryClient } from './app/_client/queryClient'
import { startQueriesOfPage } from './app/_screens/startQueries'

// Next.js runs this file in the browser before it loads or renders any component (ADR 0320).
void startQueriesOfPage(queryClient())
